/** The members dashboard, for one cluster or several. */
import { CLUSTER_LABEL, MEMBER_LABEL } from '../../labels.ts';
import { query } from '../panels.ts';
import type { Dashboard, Panel, Query } from '../types.ts';
import { overviewGraphs } from './overview-graphs.ts';
import { CLUSTER, MEMBER, nameClusters } from './queries.ts';
import { isLeader } from './quorum.ts';
import { rows } from './rows.ts';
import { tiles } from './tiles.ts';

/** `last_over_time` keeps a failed scrape from looking like a change. */
const newLeader = `${isLeader} == 1 unless last_over_time(${isLeader}[5m] offset $__interval) == 1`;

/** A recreated pod has a new address, which would start a second line with the same legend. */
const mergeInstances = (line: Query): Query => ({ ...line, expr: `max without (instance) (${line.expr})` });

const identifyLines = (panel: Panel): Panel =>
  panel.kind === 'graph' ? { ...panel, queries: panel.queries.map(mergeInstances).map(nameClusters) } : panel;

export const membersDashboard: Dashboard = {
  uid: 'quorate-members',
  title: 'Quorate / Members',
  description: 'Quorate members: consensus, writes, replication, snapshots, storage and clients.',
  variables: [
    { name: 'namespace', label: 'Namespace', query: 'label_values(quorate_info, namespace)' },
    {
      name: 'cluster',
      label: 'Cluster',
      query: `label_values(quorate_info{namespace=~"$namespace"}, ${CLUSTER_LABEL})`,
    },
    {
      name: 'member',
      label: 'Member',
      query: `label_values(quorate_info{namespace=~"$namespace",${CLUSTER_LABEL}=~"$cluster"}, ${MEMBER_LABEL})`,
    },
  ],
  annotations: [{ name: 'Leader changes', query: query(`${MEMBER} became the leader of ${CLUSTER}`, newLeader) }],
  overview: [tiles, ...overviewGraphs.map((line) => line.map(identifyLines))],
  rows: rows.map(({ title, panels }) => ({ title, panels: panels.map(identifyLines) })),
};
