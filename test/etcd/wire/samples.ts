/** Requests for every RPC, in proto3 JSON. */
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import { PASSWORD, type Server } from './server.ts';

export type Sample = {
  /** Creates the objects that the request needs. They are new, so that scenarios do not depend on each other. */
  readonly valid: (server: Server) => Message | Promise<Message>;
  /** A request that the handler rejects, if there is one. */
  readonly invalid?: Message;
  readonly cleanUp?: (server: Server) => Promise<void>;
  /** Whether the stream continues after a half-close. */
  readonly isEndless?: true;
};

const TTL = 3600;
const UNKNOWN_ID = 404;
const UNKNOWN = 'unknown';
const FUTURE_REVISION = 1e9;
export const value: string = btoa('value');

const newName = (server: Server): string => `name${server.nextId()}`;
export const newKey = (server: Server): string => btoa(newName(server));

async function putKey(server: Server): Promise<string> {
  const key = newKey(server);
  await server.call('kv/put', { key, value });
  return key;
}

export async function grantLease(server: Server): Promise<string> {
  return (await server.call('lease/grant', { ID: server.nextId(), TTL }))['ID'];
}

async function addUser(server: Server): Promise<string> {
  const name = newName(server);
  await server.call('auth/user/add', { name, options: { no_password: true } });
  return name;
}

async function addRole(server: Server): Promise<string> {
  const name = newName(server);
  await server.call('auth/role/add', { name });
  await server.call('auth/role/grant', { name, perm: { permType: 'READWRITE', key: value } });
  return name;
}

const candidate = async (server: Server) => ({ name: newKey(server), lease: await grantLease(server) });

export async function elect(server: Server): Promise<Message> {
  return (await server.call('election/campaign', { ...(await candidate(server)), value }))['leader'];
}

const empty: Sample = { valid: () => ({}) };
const byKey: Sample = { valid: async (server) => ({ key: await putKey(server) }), invalid: {} };
const byLease: Sample = { valid: async (server) => ({ ID: await grantLease(server) }), invalid: { ID: UNKNOWN_ID } };
const byUser: Sample = { valid: async (server) => ({ name: await addUser(server) }), invalid: { name: UNKNOWN } };
const byRole: Sample = { valid: async (server) => ({ role: await addRole(server) }), invalid: { role: UNKNOWN } };
const byLeader: Sample = { valid: async (server) => ({ leader: await elect(server) }), invalid: {} };
const byElection: Sample = { valid: async (server) => ({ name: (await elect(server))['name'] }) };
const byCandidate: Sample = { valid: candidate, invalid: { name: value, lease: UNKNOWN_ID } };
const authSwitch: Sample = { ...empty, cleanUp: (server) => server.restoreAuth() };
const byLearner: Sample = {
  valid: async (server) => ({ ID: await server.addLearner() }),
  invalid: { ID: UNKNOWN_ID },
  cleanUp: (server) => server.removeLearners(),
};

export const samples: Readonly<Record<string, Sample>> = {
  'KV.Range': byKey,
  'KV.RangeStream': byKey,
  'KV.Put': { valid: async (server) => ({ key: await putKey(server), prev_kv: true }), invalid: {} },
  'KV.DeleteRange': byKey,
  'KV.Txn': {
    valid: (server) => {
      const key = newKey(server);
      return { success: [{ request_put: { key, value } }, { request_range: { key } }, { request_txn: {} }] };
    },
    invalid: { success: [{ request_put: {} }] },
  },
  'KV.Compact': {
    valid: async (server) => ({ revision: (await server.call('kv/put', { key: value }))['header'].revision }),
    invalid: { revision: FUTURE_REVISION },
  },
  'Watch.Watch': {
    valid: (server) => ({ create_request: { key: newKey(server) } }),
    invalid: { create_request: { key: btoa('b'), range_end: btoa('a') } },
    isEndless: true,
  },
  'Lease.LeaseGrant': { valid: (server) => ({ ID: server.nextId(), TTL }), invalid: { TTL: 1e10 } },
  'Lease.LeaseRevoke': byLease,
  'Lease.LeaseKeepAlive': byLease,
  'Lease.LeaseTimeToLive': byLease,
  'Lease.LeaseLeases': empty,
  'Cluster.MemberAdd': {
    ...byLearner,
    valid: async (server) => ({ peerURLs: [await server.newPeerUrl()], isLearner: true }),
    invalid: { peerURLs: [UNKNOWN] },
  },
  'Cluster.MemberRemove': byLearner,
  'Cluster.MemberUpdate': {
    valid: async (server) => {
      const [{ ID, peerURLs }] = (await server.call('cluster/member/list'))['members'];
      return { ID, peerURLs };
    },
    invalid: { ID: UNKNOWN_ID, peerURLs: ['http://127.0.0.1:0'] },
  },
  'Cluster.MemberList': empty,
  // This learner is not running, so it is not ready. The scenario `promotion` starts one.
  'Cluster.MemberPromote': byLearner,
  'Maintenance.Alarm': empty,
  'Maintenance.Status': empty,
  'Maintenance.Defragment': empty,
  'Maintenance.Hash': empty,
  'Maintenance.HashKV': { ...empty, invalid: { revision: FUTURE_REVISION } },
  'Maintenance.Snapshot': empty,
  'Maintenance.MoveLeader': {
    valid: async (server) => ({ targetID: (await server.call('maintenance/status'))['leader'] }),
    invalid: { targetID: UNKNOWN_ID },
  },
  'Maintenance.Downgrade': {
    valid: async (server) => ({ action: 'VALIDATE', version: `3.${(await server.minorVersion()) - 1}` }),
    invalid: { version: UNKNOWN },
  },
  'Auth.AuthEnable': authSwitch,
  'Auth.AuthDisable': authSwitch,
  'Auth.AuthStatus': empty,
  'Auth.Authenticate': { valid: () => ({ name: 'guest', password: PASSWORD }), invalid: { name: UNKNOWN } },
  'Auth.UserAdd': { valid: (server) => ({ name: newName(server), password: PASSWORD }), invalid: { name: 'root' } },
  'Auth.UserGet': byUser,
  'Auth.UserList': empty,
  'Auth.UserDelete': byUser,
  'Auth.UserChangePassword': {
    valid: async (server) => ({ name: await addUser(server), password: PASSWORD }),
    invalid: { name: UNKNOWN, password: PASSWORD },
  },
  'Auth.UserGrantRole': {
    valid: async (server) => ({ user: await addUser(server), role: 'root' }),
    invalid: { user: 'guest', role: UNKNOWN },
  },
  'Auth.UserRevokeRole': {
    valid: async (server) => {
      const name = await addUser(server);
      await server.call('auth/user/grant', { user: name, role: 'root' });
      return { name, role: 'root' };
    },
    invalid: { name: 'guest', role: 'root' },
  },
  'Auth.RoleAdd': { valid: (server) => ({ name: newName(server) }), invalid: {} },
  'Auth.RoleGet': byRole,
  'Auth.RoleList': empty,
  'Auth.RoleDelete': byRole,
  'Auth.RoleGrantPermission': {
    valid: async (server) => ({ name: await addRole(server), perm: { key: newKey(server) } }),
    invalid: { name: UNKNOWN, perm: { key: value } },
  },
  'Auth.RoleRevokePermission': {
    valid: async (server) => ({ role: await addRole(server), key: value }),
    invalid: { role: 'root', key: value },
  },
  'Lock.Lock': byCandidate,
  'Lock.Unlock': byKey,
  'Election.Campaign': byCandidate,
  'Election.Proclaim': byLeader,
  'Election.Leader': { ...byElection, invalid: { name: btoa(UNKNOWN) } },
  'Election.Observe': { ...byElection, isEndless: true },
  'Election.Resign': byLeader,
  'Health.Check': { ...empty, invalid: { service: UNKNOWN } },
  'Health.Watch': { ...empty, invalid: { service: UNKNOWN }, isEndless: true },
  'ServerReflection.ServerReflectionInfo': { valid: () => ({ list_services: '*' }) },
};
