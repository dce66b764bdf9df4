/** Says how to give kvctl's nodes a setting. A node reads its settings only at its start, so the way depends on what has started it. */
import { suggest } from './suggested-command.ts';

export type SettingPlace =
  /** A running cluster of `kvctl up`, which refuses `up` with other options. */
  | { readonly kind: 'running'; readonly store: string; readonly option?: string }
  /** The temporary cluster of a benchmark, or of a scenario. */
  | { readonly kind: 'benchmark' | 'scenario' }
  /** Nodes that kvctl has not started, and the command of Compose if that is known to have. */
  | { readonly kind: 'external'; readonly compose?: string | undefined };

/** @param assignment like `QUORUM_TIMEOUT_MS=10000` */
export function adviseSetting(assignment: string, place: SettingPlace): string {
  switch (place.kind) {
    case 'running': {
      const consequence = place.store === 'memory' ? ', which deletes the data in memory,' : '';
      return `stop the cluster with ${suggest('down', place.option)}${consequence} and start it with ${suggest(`up --set ${assignment}`, place.option)}`;
    }
    case 'benchmark':
      return `measure a cluster that was started with \`--set ${assignment}\``;
    case 'scenario':
      return `add \`${assignment.replace('=', ': ')}\` to the scenario's \`cluster.settings\``;
    case 'external':
      if (place.compose !== undefined) return `create the containers again with \`${assignment} ${place.compose} up -d\``;
      return `start the nodes again with ${assignment}, as \`${assignment} docker compose up -d\` does`;
  }
}
