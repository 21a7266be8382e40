/** A healthy cluster whose restore was requested. */
import { annotations } from '../../../api/names.ts';
import { withRestoreApplied } from '../../../api/restore.ts';
import { encodeRestoreRequest, type RestoreRequest, requestDigest } from '../../../api/restore-request.ts';
import type { RestoreStatus } from '../../../api/restore-status.ts';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../../api/types.ts';
import { clusterId, settledOf, startMs } from '../../../observe/testing/healthy.ts';
import type { Observed } from '../../../observe/types.ts';
import { type ClusterView, viewOf } from '../../../view/cluster-view.ts';

export const request: RestoreRequest = {
  uid: 'cluster-uid',
  replaces: clusterId,
  source: { clusterID: clusterId },
  skipsLastBackup: false,
  requestedAt: 'today',
};

export const target: NonNullable<RestoreStatus['target']> = { timeline: 1, revision: 7, asOf: 'Monday', pod: 'p' };

export type Scene = {
  readonly spec?: RaftClusterSpecInput;
  readonly status?: RaftClusterStatus;
  readonly request?: Partial<RestoreRequest>;
  readonly step?: RestoreStatus['step'];
  readonly observed?: Partial<Observed>;
};

export function requestedView({ spec, status, request: change, step, observed }: Scene = {}): ClusterView {
  const annotation = encodeRestoreRequest({ ...request, ...change });
  const restore = step && {
    request: requestDigest(annotation),
    step,
    since: new Date(startMs).toISOString(),
    source: request.source,
    target,
    former: { clusterID: clusterId, revision: 9, lastBackup: 'db-last', hadAuthentication: false },
  };
  const backup = { destination: { volume: { claimName: 'backups' } } };
  const restorer = { kind: 'Serving', url: 'http://p', state: target } as const;
  const storage = { size: '1Gi' };
  const seen = settledOf({ backup, storage, ...spec }, { restore, ...status }, { restorer, ...observed });
  const metadata = { ...seen.cluster.metadata, annotations: { [annotations.restore]: annotation } };
  return viewOf({ ...seen, cluster: withRestoreApplied({ ...seen.cluster, metadata }) });
}
