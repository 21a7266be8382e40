/** etcd's `/health` endpoint. */

import type { EtcdContext } from '../context.ts';

export type HealthResponse = {
  readonly status: number;
  readonly body: { readonly health: string; readonly reason: string };
};

/** Supports `serializable` and `exclude`, which the probes in etcd's manifests use. */
export function healthResponse(etcd: EtcdContext, query: URLSearchParams): HealthResponse {
  const endpoint = query.get('serializable') === 'true' ? 'serializableHealth' : 'health';
  const reasons = etcd.listFailedChecks(endpoint, query.getAll('exclude')).map(({ message }) => message);
  const isHealthy = reasons.length === 0;
  return { status: isHealthy ? 200 : 503, body: { health: String(isHealthy), reason: reasons.join('; ') } };
}
