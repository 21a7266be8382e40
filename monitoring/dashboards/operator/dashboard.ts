/** The operator dashboard: cluster state, actions, and the operator's own health. */
import type { Dashboard } from '../types.ts';
import { overview } from './overview.ts';
import { rows } from './rows.ts';

export const operatorDashboard: Dashboard = {
  uid: 'quorate-operator',
  title: 'Quorate / Operator',
  description: 'The Quorate operator: cluster health, backups, actions and reconciliation.',
  variables: [
    { name: 'namespace', label: 'Namespace', query: 'label_values(quorate_operator_cluster_condition, namespace)' },
    {
      name: 'cluster',
      label: 'Cluster',
      query: 'label_values(quorate_operator_cluster_condition{namespace=~"$namespace"}, name)',
    },
  ],
  annotations: [],
  overview,
  rows,
};
