/** The files that the chart ships, generated from the alerts and dashboards in this directory. */
import { stringify } from 'yaml';
import { memberAlerts } from './alerts/member-alerts.ts';
import { operatorAlerts } from './alerts/operator-alerts.ts';
import { type Alert, ruleGroup } from './alerts/types.ts';
import { buildDashboard } from './dashboards/build.ts';
import { membersDashboard } from './dashboards/members/dashboard.ts';
import { operatorDashboard } from './dashboards/operator/dashboard.ts';
import type { Dashboard } from './dashboards/types.ts';

/** A fully generated directory, with file contents by relative path. */
export type Output = { readonly directory: string; readonly files: ReadonlyMap<string, string> };

export const monitoringOutputs: readonly Output[] = [
  alerts('members', memberAlerts),
  alerts('operator', operatorAlerts),
  {
    directory: 'charts/quorate/files/dashboards',
    files: new Map([
      ['members.json', dashboard(membersDashboard)],
      ['operator.json', dashboard(operatorDashboard)],
    ]),
  },
];

function alerts(of: 'members' | 'operator', list: readonly Alert[]): Output {
  return {
    directory: `charts/quorate/files/alerts/${of}`,
    files: new Map(list.map((alert) => [`${alert.name}.yaml`, stringify({ groups: [ruleGroup(alert)] })])),
  };
}

function dashboard(of: Dashboard): string {
  return `${JSON.stringify(buildDashboard(of), null, 2)}\n`;
}
