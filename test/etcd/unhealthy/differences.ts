/**
 * The calls to which etcd's Go client reacts differently on etcd 3.7.5 and on `quorate etcd`.
 * docs/reference/etcd-api.md gives the reason for each, under "Unhealthy members".
 */
import { SUCCEEDS, WAITS } from './reaction.ts';

export type Differences = Readonly<Record<string, { readonly etcd: string; readonly quorate: string }>>;

function rows(...table: readonly (readonly [calls: readonly string[], etcd: string, quorate: string])[]): Differences {
  return Object.fromEntries(table.flatMap(([calls, etcd, quorate]) => calls.map((call) => [call, { etcd, quorate }])));
}

export const WITHOUT_LEADER: Differences = rows(
  [['Cluster.MemberRemove', 'Cluster.MemberUpdate', 'Lock.Lock', 'Election.Campaign'], WAITS, 'no leader'],
  [['Auth.AuthStatus'], WAITS, 'no leader'],
  [['KV.Txn read', 'Auth.Authenticate', 'Election.Leader'], 'request timed out', 'no leader'],
  [['Lease.LeaseLeases'], SUCCEEDS, WAITS],
  [['Maintenance.Downgrade'], 'request timed out', 'invalid downgrade target version'],
);

/** The learner serves these calls as a voter does. */
export const ON_LEARNER: Differences = rows(
  [['KV.Txn serializable', 'Cluster.MemberList serializable', 'Health.Check'], WAITS, SUCCEEDS],
  [['Defragment', 'Hash', 'HashKV'].map((name) => `Maintenance.${name}`), WAITS, SUCCEEDS],
  [['Auth.AuthDisable', 'Auth.AuthStatus'], WAITS, SUCCEEDS],
  [
    ['Add', 'Get', 'List', 'Delete', 'ChangePassword', 'GrantRole', 'RevokeRole'].map((name) => `Auth.User${name}`),
    WAITS,
    SUCCEEDS,
  ],
  [
    ['Add', 'Get', 'List', 'Delete', 'GrantPermission', 'RevokePermission'].map((name) => `Auth.Role${name}`),
    WAITS,
    SUCCEEDS,
  ],
  [['Auth.AuthEnable'], WAITS, 'root user does not exist'],
  [['Auth.Authenticate'], WAITS, 'authentication is not enabled'],
);
