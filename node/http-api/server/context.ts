/** The dependencies of the route handlers: the member, limits, metrics and admission control. */

import type { ApiStatus, ApiVersion } from '../../../client/api/status.ts';
import type { Log } from '../../../platform/runtime/log.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import type { LoadSampler } from '../../diagnostics/load-sampler.ts';
import type { ClientMover } from '../../http2/client-mover.ts';
import type { Member, MemberInfo } from '../../server/api/types.ts';
import type { AuthorizedMember, Credentials } from '../../server/auth/authorized-member.ts';
import type { Tokens } from '../../server/auth/user-tokens.ts';
import type { EngineReader } from '../../store/engine/index.ts';
import type { AdminAuth } from './admin-auth.ts';
import type { ClusterView } from './cluster-view.ts';
import type { Drain } from './drain.ts';
import type { ApiLimits } from './limits.ts';
import type { MemberEvents } from './member-events.ts';
import type { OpenStreams } from './open-streams.ts';
import type { RecentPromotion } from './recent-promotion.ts';
import type { RequestCounts } from './request-counts.ts';
import type { UploadProgress } from './upload-progress.ts';

/** The part of node/metrics that the API records and exposes. */
export type HttpMetrics = {
  /** Counts a request. `route` is a template such as `/v1/kv/:key`, so that the number of series stays bounded. */
  observeRequest(method: string, route: string, status: number, seconds: number): void;
  /** The text of `GET /metrics` in the Prometheus exposition format. */
  exposition(): Promise<{ readonly contentType: string; readonly text: string }>;
};

export type HttpApiOptions = {
  readonly member: Member;
  readonly metrics: HttpMetrics;
  readonly adminAuth: AdminAuth;
  /** `--require-auth`: only administrators are served while authentication is disabled. */
  readonly requiresAuth?: boolean;
  /** Whether callers need a client certificate while authentication is disabled. */
  readonly requiresCertificate?: boolean;
  readonly tokens: Tokens;
  readonly limits: ApiLimits;
  readonly log: Log;
  /** Records the actions of administrators. */
  readonly audit: (event: string, fields: Readonly<Record<string, unknown>>) => void;
  readonly version: ApiVersion;
  readonly drain: Drain;
  readonly mover: ClientMover;
  /** Size and free space of the file system that holds the data directory, or null if unavailable. */
  readonly disk: () => { readonly freeBytes: number; readonly sizeBytes: number } | null;
  /** The member's own TLS certificates that are in use. */
  readonly certificates: () => readonly {
    readonly use: 'peer' | 'client';
    readonly notAfterMs: number;
    readonly problem: string | null;
    readonly warning: string | null;
  }[];
  /** Fetches another member's status from its client port, for the console. */
  readonly statusOf: (clientUrl: string, timeoutMs: number) => Promise<ApiStatus>;
  /** Converts the contents of the storage engine to an etcd snapshot file, for `GET /v1/snapshot?format=etcd`. */
  readonly etcdSnapshotOf: (rows: EngineReader) => AsyncIterable<Buffer>;
};

export type ApiContext = Omit<HttpApiOptions, 'member'> & {
  readonly member: MemberInfo;
  readonly authorize: (credentials: Credentials, request: ClientRequest) => AuthorizedMember;
  readonly counts: RequestCounts;
  readonly streams: OpenStreams;
  readonly clusterView: ClusterView;
  readonly uploads: UploadProgress;
  readonly memberEvents: MemberEvents;
  readonly loadSampler: LoadSampler;
  readonly recentPromotion: RecentPromotion;
};
