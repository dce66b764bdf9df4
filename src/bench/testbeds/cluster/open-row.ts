/** What a row holds while it is measured: its connections, its observers and its raw data. `close` releases them however the row ends. */
import type { StepData } from '../../execute/execute-plan.ts';
import type { MeasureStep } from '../../plan/plan.ts';
import type { LoadConnections } from '../../workload/load-connections.ts';
import { readSettingsWhenConnected } from './connect-to-leader.ts';
import { LagObserver } from './lag-observer.ts';
import { withObservedFaults } from './observed-faults.ts';
import type { RowSettings } from './row-settings.ts';
import { isBeyondModel, type StepContext } from './step-context.ts';

export class OpenRow {
  readonly context: StepContext;
  readonly step: MeasureStep;
  /** The quorum and the delays that the leader has reported before the load. */
  readonly settings: RowSettings;
  readonly observer: LagObserver;
  connections: LoadConnections | null = null;
  /** What `close` stores. Each stage replaces them with more complete ones, so that a row that fails keeps its samples. */
  rawData: readonly StepData[];
  readonly #open = new AbortController();

  static async open(context: StepContext, step: MeasureStep): Promise<OpenRow> {
    return new OpenRow(context, step, await withObservedFaults(context, await readSettingsWhenConnected(context)));
  }

  private constructor(context: StepContext, step: MeasureStep, settings: RowSettings) {
    this.context = context;
    this.step = step;
    this.settings = settings;
    this.observer = new LagObserver(context);
    this.rawData = [{ row: step.step, samples: [] }];
  }

  /** Aborts when the row is closed. */
  get signal(): AbortSignal {
    return this.#open.signal;
  }

  async close(): Promise<void> {
    this.#open.abort();
    await this.connections?.close();
    await this.observer.stop();
    for (const data of this.rawData) await this.context.keep(isBeyondModel(this.context, this.settings) ? withoutFloors(data) : data);
  }
}

/** The floor of a write leaves out retransmissions and a slow disk, so it is not stored for a row that has those. */
function withoutFloors(data: StepData): StepData {
  return { ...data, samples: (data.samples ?? []).map((sample) => ({ ...sample, floorMs: null })) };
}
