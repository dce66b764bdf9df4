/** Generates the list of metrics in docs/http.md from the registries of a node and of a gateway. */
import { Clock } from '../../src/io/clock.ts';
import { CommonMetrics, Metrics } from '../../src/store/node/metrics.ts';
import { startN2 } from '../store/core/replicas.ts';
import { table } from './markdown.ts';

export function prometheusTable(): string[] {
  const ofGateway = new CommonMetrics().registry;
  const rows = new Metrics(startN2(), new Clock(() => undefined)).registry.getMetricsAsArray().map((metric) => {
    const { name, type, help } = metric;
    // The types of the package omit this member.
    const { labelNames } = metric as typeof metric & { labelNames: readonly string[] };
    const labels = labelNames.length === 0 ? '' : `{${labelNames.join(',')}}`;
    return [`\`${name}${labels}\``, `${type}`, ofGateway.getSingleMetric(name) ? help : `${help} Not for databases.`];
  });
  return table(['metric', 'type', 'meaning'], rows);
}
