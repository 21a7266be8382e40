/** What the restored cluster must know of the one that it replaces. */
import { highestBackedUpRevision } from '../../api/backup-scope.ts';
import type { RestoreStatus } from '../../api/restore-status.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import { isAuthenticationOn, wantedAuthentication } from '../access/wanted-access.ts';

type Former = NonNullable<RestoreStatus['former']>;

/** @param known the facts from earlier steps, which stand if no member responds */
export function describeFormer(view: ClusterView, known: Partial<Former>): Former {
  const { status, instances } = view;
  const reports = instances.flatMap(({ reported }) => (reported?.revision === undefined ? [] : [reported]));
  const revisions = reports.map(({ revision }) => revision!);
  const isReportedOn =
    reports.length === 0 ? known.hadAuthentication : reports.some(({ auth_enabled }) => auth_enabled);
  return {
    ...known,
    clusterID: status.clusterID!,
    revision: Math.max(known.revision ?? 0, highestBackedUpRevision(view), ...revisions),
    hadAuthentication: isAuthenticationOn(view) ?? isReportedOn ?? wantedAuthentication(view)?.isEnabled ?? false,
  };
}
