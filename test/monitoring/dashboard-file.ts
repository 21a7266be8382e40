/** Reads a generated Grafana dashboard, and expands its templates as Grafana does. */
import { readFileSync } from 'node:fs';

export type DashboardName = 'members' | 'operator';
export type Mapping = { readonly options: Readonly<Record<string, { text: string; color: string }>> };
export type Panel = {
  readonly id: number;
  readonly type: string;
  readonly title: string;
  readonly gridPos: Readonly<Record<'x' | 'y' | 'w' | 'h', number>>;
  readonly collapsed?: boolean;
  readonly panels?: readonly Panel[];
  readonly targets?: readonly { readonly expr: string; readonly legendFormat?: string }[];
  readonly options: {
    readonly textMode?: string;
    readonly orientation?: string;
    readonly wideLayout?: boolean;
    readonly text?: { readonly titleSize: number; readonly valueSize: number };
  };
  readonly fieldConfig: {
    readonly defaults: {
      readonly noValue: string;
      readonly mappings: readonly Mapping[];
      readonly thresholds: { readonly steps: readonly { value: number | null; color: string }[] };
    };
    readonly overrides: readonly { readonly properties: readonly { id: string; value: unknown }[] }[];
  };
};
type Dashboard = {
  readonly uid: string;
  readonly panels: readonly Panel[];
  readonly templating: { readonly list: readonly { name: string }[] };
  readonly annotations: { readonly list: readonly { expr: string; titleFormat: string }[] };
};
export type Variables = Readonly<Record<string, string>>;

export function readDashboard(name: DashboardName): Dashboard {
  return JSON.parse(
    readFileSync(new URL(`../../charts/quorate/files/dashboards/${name}.json`, import.meta.url), 'utf8'),
  );
}

/** All panels and rows, including the panels of collapsed rows. */
export function listPanels(name: DashboardName): readonly Panel[] {
  return readDashboard(name).panels.flatMap((panel) => [panel, ...(panel.panels ?? [])]);
}

/** A selector that is not given is set to All. */
export function expandQuery(expr: string, given: Variables): string {
  const variables: Variables = { namespace: '.*', cluster: '.*', member: '.*', __interval: '250ms', ...given };
  return expr.replaceAll(/\$(\w+)/g, (_, name) => {
    if (variables[name] === undefined) throw new Error(`unknown variable ${name} in ${expr}`);
    return variables[name];
  });
}

export function expandLegend(legend: string, labels: Variables): string {
  return legend.replaceAll(/\{\{(\w+)\}\}/g, (_, label) => labels[label] ?? '').trim();
}
