/** The route table: path, methods and access level of every API call. */
import { batch } from './routes/batch.ts';
import {
  addMember,
  bootstrap,
  cluster,
  join,
  leaderView,
  promoteMember,
  quorumElsewhere,
  recover,
  removeMember,
  replaceVoters,
  status,
  stopTogether,
  transferLeader,
} from './routes/cluster.ts';
import { disconnectClient, profile, top } from './routes/diagnostics.ts';
import { events } from './routes/events.ts';
import { changeReplication, follow, followed, replay } from './routes/follow.ts';
import { livez, metrics, readyz, version } from './routes/health.ts';
import { history } from './routes/history.ts';
import { increment } from './routes/increment.ts';
import { deleteRange, getRange, putKeyInQuery } from './routes/kv-range.ts';
import { grantLease, keepLeaseAlive, leaseStatus, listLeases, revokeLease } from './routes/leases.ts';
import { log } from './routes/log.ts';
import { compact, hash, raiseRevision, snapshot } from './routes/maintenance.ts';
import { limits, removeLimit, setLimit } from './routes/prefix-quotas.ts';
import { revisionAt } from './routes/revision.ts';
import { txn } from './routes/txn.ts';
import { uiAsset, uiPage } from './routes/ui.ts';
import { uploads } from './routes/uploads.ts';
import { watch } from './routes/watch.ts';
import type { Exchange } from './server/exchange.ts';

export type Handler = (exchange: Exchange, parameters: Readonly<Record<string, string>>) => Promise<void>;

export type Method = 'GET' | 'PUT' | 'POST' | 'DELETE';

export type Route = {
  /** The path in Express notation, also used as the metrics label. */
  readonly path: string;
  /** Handlers by method. HEAD uses the GET handler. */
  readonly methods: Readonly<Partial<Record<Method, Handler>>>;
  /**
   * Who may call the route:
   * - `Open`: any caller that can reach the port.
   * - `Administrator`: requires administrator credentials, if any are configured.
   * - `Probe`: like `Open`, and exempt from the request limit so that an overloaded member can still be monitored.
   */
  readonly access: 'Open' | 'Administrator' | 'Probe';
  /** Exempts an administrative route from the limits, so that it works on an overloaded member. */
  readonly isDiagnostic?: true;
};

/** All routes except `/v1/kv/KEY`, which `serveKeyInPath` handles. */
export const routes: readonly Route[] = [
  { path: '/v1/kv', methods: { GET: getRange, PUT: putKeyInQuery, DELETE: deleteRange }, access: 'Open' },
  { path: '/v1/increment', methods: { POST: increment }, access: 'Open' },
  { path: '/v1/txn', methods: { POST: txn }, access: 'Open' },
  { path: '/v1/batch', methods: { POST: batch }, access: 'Open' },
  { path: '/v1/revision', methods: { GET: revisionAt }, access: 'Open' },
  { path: '/v1/history', methods: { GET: history }, access: 'Open' },
  { path: '/v1/watch', methods: { GET: watch }, access: 'Open' },
  { path: '/v1/leases', methods: { GET: listLeases, POST: grantLease }, access: 'Open' },
  { path: '/v1/leases/:id', methods: { GET: leaseStatus, DELETE: revokeLease }, access: 'Open' },
  { path: '/v1/leases/:id/keepalive', methods: { POST: keepLeaseAlive }, access: 'Open' },

  { path: '/v1/compact', methods: { POST: compact }, access: 'Administrator' },
  { path: '/v1/raise-revision', methods: { POST: raiseRevision }, access: 'Administrator' },
  { path: '/v1/snapshot', methods: { GET: snapshot }, access: 'Administrator' },
  { path: '/v1/hash', methods: { GET: hash }, access: 'Administrator' },
  { path: '/v1/follow', methods: { GET: followed, POST: follow }, access: 'Administrator' },
  { path: '/v1/replication', methods: { POST: changeReplication }, access: 'Administrator' },
  { path: '/v1/replay', methods: { POST: replay }, access: 'Administrator' },
  { path: '/v1/limits', methods: { GET: limits, PUT: setLimit, DELETE: removeLimit }, access: 'Administrator' },
  { path: '/v1/log', methods: { GET: log }, access: 'Administrator' },
  { path: '/v1/cluster', methods: { GET: cluster }, access: 'Administrator' },
  { path: '/v1/cluster/leader', methods: { GET: leaderView }, access: 'Administrator' },
  { path: '/v1/cluster/members', methods: { POST: addMember, PUT: replaceVoters }, access: 'Administrator' },
  { path: '/v1/cluster/members/:id', methods: { DELETE: removeMember }, access: 'Administrator' },
  { path: '/v1/cluster/members/:id/promote', methods: { POST: promoteMember }, access: 'Administrator' },
  { path: '/v1/cluster/transfer-leader', methods: { POST: transferLeader }, access: 'Administrator' },
  { path: '/v1/bootstrap', methods: { POST: bootstrap }, access: 'Administrator' },
  { path: '/v1/join', methods: { POST: join }, access: 'Administrator' },
  { path: '/v1/recover', methods: { POST: recover }, access: 'Administrator' },
  { path: '/v1/stop-together', methods: { POST: stopTogether }, access: 'Administrator' },
  { path: '/v1/quorum-elsewhere', methods: { POST: quorumElsewhere }, access: 'Administrator', isDiagnostic: true },
  { path: '/v1/top', methods: { GET: top, DELETE: disconnectClient }, access: 'Administrator', isDiagnostic: true },
  { path: '/v1/profile', methods: { POST: profile }, access: 'Administrator', isDiagnostic: true },

  { path: '/v1/status', methods: { GET: status }, access: 'Probe' },
  { path: '/v1/uploads', methods: { GET: uploads }, access: 'Probe' },
  { path: '/v1/events', methods: { GET: events }, access: 'Open' },
  { path: '/livez', methods: { GET: livez }, access: 'Probe' },
  { path: '/readyz', methods: { GET: readyz }, access: 'Probe' },
  { path: '/metrics', methods: { GET: metrics }, access: 'Probe' },
  { path: '/version', methods: { GET: version }, access: 'Probe' },
  { path: '/ui', methods: { GET: uiPage }, access: 'Open' },
  { path: '/ui/:file', methods: { GET: uiAsset }, access: 'Open' },
  { path: '/ui/:directory/:file', methods: { GET: uiAsset }, access: 'Open' },
];
