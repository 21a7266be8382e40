/** etcd's `/health` endpoint. */

import { PROGRESS_CHECK } from '../../server/member-status.ts';
import { type EtcdContext, QUOTA_CHECK } from '../context.ts';

export type HealthResponse = {
  readonly status: number;
  readonly body: { readonly health: string; readonly reason: string };
};

/** Supports `serializable` and `exclude`, which the probes in etcd's manifests use. */
export function healthResponse(etcd: EtcdContext, query: URLSearchParams): HealthResponse {
  const isLocal = query.get('serializable') === 'true';
  const ignored = [
    ...(isLocal ? ['leader', 'caught_up', PROGRESS_CHECK, 'data_directory'] : []),
    ...(query.getAll('exclude').includes('CORRUPT') ? ['data_corruption', 'same_keys'] : []),
    ...(query.getAll('exclude').includes('NOSPACE') ? [QUOTA_CHECK] : []),
  ];
  const { ready, checks } = etcd.health(ignored);
  const reason = checks.filter(({ ok }) => !ok).map(({ message, name }) => message ?? name);
  return { status: ready ? 200 : 503, body: { health: String(ready), reason: reason.join('; ') } };
}
