/** A valid request for every unary RPC, in proto3 JSON. No request depends on the outcome of another. */
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';

/** What the requests refer to. It is created while the cluster is healthy. */
export type Objects = {
  readonly leaderId: string;
  readonly leaderPeerUrl: string;
  readonly unusedPeerUrl: string;
  /** The leader keys of two elections. */
  readonly proclaiming: Message;
  readonly resigning: Message;
};

const TTL = 3600;
const [KEPT_LEASE, REVOKED_LEASE, NEW_LEASE] = [1, 2, 3];
const UNKNOWN_ID = 404;
const key = btoa('key');
const password = 'secret';

type Post = (path: string, request: Message) => Promise<Message>;

export async function createObjects(post: Post, unusedPeerUrl: string): Promise<Objects> {
  await post('kv/put', { key });
  for (const ID of [KEPT_LEASE, REVOKED_LEASE]) await post('lease/grant', { ID, TTL });
  for (const name of ['kept', 'deleted']) {
    await post('auth/role/add', { name });
    await post('auth/user/add', { name, password });
  }
  await post('auth/user/grant', { user: 'kept', role: 'kept' });
  await post('auth/role/grant', { name: 'kept', perm: { key } });
  const elect = async (name: string) =>
    (await post('election/campaign', { name: btoa(name), lease: KEPT_LEASE }))['leader'];
  const { leader: leaderId } = await post('maintenance/status', {});
  const { members } = await post('cluster/member/list', {});
  return {
    leaderId,
    leaderPeerUrl: members.find(({ ID }: Message) => ID === leaderId).peerURLs[0],
    unusedPeerUrl,
    proclaiming: await elect('proclaiming'),
    resigning: await elect('resigning'),
  };
}

/** By `SERVICE.METHOD`, followed by the variant if an RPC has several paths through the server. */
export function requestsOn(objects: Objects): Readonly<Record<string, Message>> {
  const { leaderId, proclaiming, resigning } = objects;
  return {
    'KV.Range': { key },
    'KV.Range serializable': { key, serializable: true },
    'KV.Put': { key },
    'KV.DeleteRange': { key: btoa('none') },
    'KV.Txn put': { success: [{ request_put: { key } }] },
    'KV.Txn delete': { success: [{ request_delete_range: { key: btoa('none') } }] },
    'KV.Txn read': { success: [{ request_range: { key } }] },
    'KV.Txn serializable': { success: [{ request_range: { key, serializable: true } }] },
    'KV.Compact': { revision: 1 },
    'Lease.LeaseGrant': { ID: NEW_LEASE, TTL },
    'Lease.LeaseRevoke': { ID: REVOKED_LEASE },
    'Lease.LeaseTimeToLive': { ID: KEPT_LEASE },
    'Lease.LeaseLeases': {},
    'Cluster.MemberAdd': { peerURLs: [objects.unusedPeerUrl], isLearner: true },
    'Cluster.MemberRemove': { ID: UNKNOWN_ID },
    'Cluster.MemberUpdate': { ID: leaderId, peerURLs: [objects.leaderPeerUrl] },
    'Cluster.MemberList': { linearizable: true },
    'Cluster.MemberList serializable': {},
    'Cluster.MemberPromote': { ID: leaderId },
    'Maintenance.Alarm get': {},
    'Maintenance.Alarm deactivate': { action: 'DEACTIVATE', alarm: 'CORRUPT', memberID: leaderId },
    'Maintenance.Status': {},
    'Maintenance.Defragment': {},
    'Maintenance.Hash': {},
    'Maintenance.HashKV': {},
    'Maintenance.MoveLeader': { targetID: leaderId },
    'Maintenance.Downgrade': { action: 'VALIDATE', version: '3.0' },
    // There is no root user, so authentication stays disabled for the other calls.
    'Auth.AuthEnable': {},
    'Auth.AuthDisable': {},
    'Auth.AuthStatus': {},
    'Auth.Authenticate': { name: 'kept', password },
    'Auth.UserAdd': { name: 'new', password },
    'Auth.UserGet': { name: 'kept' },
    'Auth.UserList': {},
    'Auth.UserDelete': { name: 'deleted' },
    'Auth.UserChangePassword': { name: 'kept', password },
    'Auth.UserGrantRole': { user: 'kept', role: 'root' },
    'Auth.UserRevokeRole': { name: 'kept', role: 'kept' },
    'Auth.RoleAdd': { name: 'new' },
    'Auth.RoleGet': { role: 'kept' },
    'Auth.RoleList': {},
    'Auth.RoleDelete': { role: 'deleted' },
    'Auth.RoleGrantPermission': { name: 'kept', perm: { key: btoa('other') } },
    'Auth.RoleRevokePermission': { role: 'kept', key },
    'Lock.Lock': { name: btoa('lock'), lease: KEPT_LEASE },
    'Lock.Unlock': { key: btoa('none') },
    'Election.Campaign': { name: btoa('election'), lease: KEPT_LEASE },
    'Election.Proclaim': { leader: proclaiming, value: key },
    'Election.Leader': { name: proclaiming['name'] },
    'Election.Resign': { leader: resigning },
    'Health.Check': {},
  };
}
