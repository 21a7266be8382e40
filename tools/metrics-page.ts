/** Makes the page of metrics and alerts, from what the programs declare. */
import type { Registry } from 'prom-client';
import { memberAlerts } from '../monitoring/alerts/member-alerts.ts';
import { operatorAlerts } from '../monitoring/alerts/operator-alerts.ts';
import type { Alert } from '../monitoring/alerts/types.ts';
import { createMetrics } from '../node/metrics/metrics.ts';
import { createOperatorMetrics } from '../operator/metrics.ts';

export async function metricsPage(): Promise<string> {
  return `<!-- Made by \`npm run docs\` from node/metrics/metrics.ts, operator/metrics.ts and monitoring/alerts/: change it there. -->

# Metrics and alerts

[monitoring.md](../guides/monitoring.md) says how to scrape members, and which of these to look at first. Beside them there are those of every
Node process, \`process_…\` and \`nodejs_…\`.

## Alerts about members

${alertTable(memberAlerts)}

## Alerts of the operator

${alertTable(operatorAlerts)}

## Metrics of a member

${await metricTable(createMetrics(false).registry)}

## Metrics of the operator

${await metricTable(createOperatorMetrics().registry)}
`;
}

function alertTable(alerts: readonly Alert[]): string {
  const rows = alerts.map(
    ({ name, severity, for: time, description }) =>
      `| [${name}](../runbooks/${name}.md) | ${severity} | ${time} | ${inCell(description)} |`,
  );
  return ['| alert | severity | after | meaning |', '|---|---|---|---|', ...rows].join('\n');
}

async function metricTable(registry: Registry): Promise<string> {
  const rows = (await registry.getMetricsAsJSON())
    .filter(({ name }) => name.startsWith('quorate_'))
    .map(({ name, type, help }) => {
      const { labelNames } = registry.getSingleMetric(name) as unknown as { labelNames: readonly string[] };
      const labels = labelNames.map((label) => `\`${label}\``).join(', ');
      return `| \`${name}\` | ${type} | ${labels} | ${inCell(help)} |`;
    });
  return ['| metric | kind | labels | meaning |', '|---|---|---|---|', ...rows].join('\n');
}

function inCell(text: string): string {
  return text.replaceAll('|', '\\|');
}
