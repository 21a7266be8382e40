/** The limits and API behavior that only etcd's command line can change. */

/** How the leader compacts history: `--auto-compaction-mode` and `--auto-compaction-retention`. */
export type AutoCompaction =
  | { readonly kind: 'Off' }
  /** Every `intervalMs`, compact the history that is older than `retentionMs`. */
  | { readonly kind: 'Periodic'; readonly retentionMs: number; readonly intervalMs: number }
  /** Every `intervalMs`, compact all but the last `revisions` revisions. */
  | { readonly kind: 'Revision'; readonly revisions: number; readonly intervalMs: number };

export type ApiPolicies = {
  /** `--quota-backend-bytes`: the database size at which the NOSPACE alarm is raised, or null for no quota. */
  readonly backendQuotaBytes: number | null;
  /** `--auth-token-ttl`: how long a `simple` token may stay unused, or null if it never expires. */
  readonly simpleTokenTtlMs: number | null;
  /** `--bcrypt-cost`, from 4 to 31. */
  readonly bcryptCost: number;
  /**
   * `--max-concurrent-streams`, per HTTP/2 connection. It cannot exceed the built-in limit, and null means that limit.
   */
  readonly maxConcurrentStreams: number | null;
  /** `--enable-grpc-gateway`: whether the JSON gateway under `/v3` is served. */
  readonly grpcGateway: boolean;
  /** Whether `Maintenance.Status` works without credentials while authentication is enabled. etcd refuses it. */
  readonly anonymousStatus: boolean;
};

export const nodeApiPolicies: ApiPolicies = {
  backendQuotaBytes: null,
  simpleTokenTtlMs: null,
  bcryptCost: 10,
  maxConcurrentStreams: null,
  grpcGateway: true,
  anonymousStatus: true,
};

/** The auto-compaction of `quorate node`. A retention of 0 turns it off. */
export function nodeAutoCompaction(retentionMs: number): AutoCompaction {
  return retentionMs === 0 ? { kind: 'Off' } : { kind: 'Periodic', retentionMs, intervalMs: retentionMs / 10 };
}

/**
 * Auto-compaction on etcd's schedule.
 *
 * @param retention milliseconds in periodic mode, and revisions in revision mode; 0 turns auto-compaction off
 */
export function etcdAutoCompaction(mode: 'periodic' | 'revision', retention: number): AutoCompaction {
  if (retention === 0) return { kind: 'Off' };
  return mode === 'revision'
    ? { kind: 'Revision', revisions: retention, intervalMs: 5 * 60_000 }
    : { kind: 'Periodic', retentionMs: retention, intervalMs: Math.min(retention, 60 * 60_000) };
}

/** The quota for a value of `--quota-backend-bytes`. As in etcd, 0 means 2 GiB, and a negative value means no quota. */
export function etcdBackendQuota(bytes: number): number | null {
  if (bytes < 0) return null;
  return bytes === 0 ? 2 * 1024 ** 3 : bytes;
}
