/**
 * `etcdserverpb.Cluster`. In etcd's API, a member is added before it starts. Its incarnation (the random ID of its data
 * directory) is not known yet, so the new member ID is unclaimed. The process that later joins from that peer address
 * claims the ID through a log entry. It starts as a learner even if a voter was requested, and `quorate node --join`
 * promotes it once it has caught up.
 */
import type { ShownMember, ShownMembership } from '../../server/member-status.ts';
import { RequestError } from '../../server/request-error.ts';
import type { MembershipChange } from '../../store/types.ts';
import type { EtcdContext } from '../context.ts';
import { etcdError } from '../errors.ts';
import type { Call } from '../grpc/call.ts';
import { type Methods, unary } from '../grpc/method.ts';
import { type HeaderMessage, headerMessage } from '../proto/header.ts';
import { reflected } from '../proto/reflected.ts';

type MemberMessage = {
  readonly ID: number;
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs: readonly string[];
  readonly isLearner: boolean;
};
type Members = { readonly header: HeaderMessage; readonly members: readonly MemberMessage[] };
type ById = { readonly ID: bigint };

const addRequest = reflected<{ peerURLs: string[]; isLearner: boolean }>('etcdserverpb.MemberAddRequest');
const addResponse = reflected<Members & { readonly member: MemberMessage }>('etcdserverpb.MemberAddResponse');
const removeRequest = reflected<ById>('etcdserverpb.MemberRemoveRequest');
const removeResponse = reflected<Members>('etcdserverpb.MemberRemoveResponse');
const updateRequest = reflected<ById & { peerURLs: string[] }>('etcdserverpb.MemberUpdateRequest');
const updateResponse = reflected<Members>('etcdserverpb.MemberUpdateResponse');
const listRequest = reflected<{ linearizable: boolean }>('etcdserverpb.MemberListRequest');
const listResponse = reflected<Members>('etcdserverpb.MemberListResponse');
const promoteRequest = reflected<ById>('etcdserverpb.MemberPromoteRequest');
const promoteResponse = reflected<Members>('etcdserverpb.MemberPromoteResponse');

export function clusterMethods(etcd: EtcdContext): Methods {
  return {
    '/etcdserverpb.Cluster/MemberAdd': unary(addRequest.decode, addResponse.encode, async ({ peerURLs }, call) => {
      const id = await change(etcd, { kind: 'AddUnclaimed', peerAddress: peerAddressOf(peerURLs) }, call);
      const answer = await listed(etcd, call);
      return { ...answer, member: answer.members.find(({ ID }) => ID === id)! };
    }),
    '/etcdserverpb.Cluster/MemberRemove': unary(removeRequest.decode, removeResponse.encode, async ({ ID }, call) => {
      await change(etcd, { kind: 'Remove', id: idOf(ID) }, call);
      return listed(etcd, call);
    }),
    '/etcdserverpb.Cluster/MemberUpdate': unary(
      updateRequest.decode,
      updateResponse.encode,
      async ({ ID, peerURLs }, call) => {
        await change(etcd, { kind: 'UpdateAddress', id: idOf(ID), peerAddress: peerAddressOf(peerURLs) }, call);
        return listed(etcd, call);
      },
    ),
    '/etcdserverpb.Cluster/MemberList': unary(
      listRequest.decode,
      listResponse.encode,
      async ({ linearizable }, call) => {
        if (!linearizable) return listedHere(etcd, call);
        etcd.assertNotLearner();
        return listed(etcd, call);
      },
    ),
    '/etcdserverpb.Cluster/MemberPromote': unary(
      promoteRequest.decode,
      promoteResponse.encode,
      async ({ ID }, call) => {
        await change(etcd, { kind: 'Promote', id: idOf(ID) }, call);
        return listed(etcd, call);
      },
    ),
  };
}

/** @returns the ID of the added or changed member */
async function change(etcd: EtcdContext, wanted: MembershipChange, call: Call): Promise<number> {
  try {
    return (await etcd.memberOf(call).changeMembership(wanted, null, { timeoutMs: call.timeoutMs })).id;
  } catch (error) {
    if (error instanceof RequestError && error.code === 'member_exists') throw etcdError('peerUrlExists');
    throw error;
  }
}

async function listed(etcd: EtcdContext, call: Call): Promise<Members> {
  const { membership } = await etcd.memberOf(call).cluster({ timeoutMs: call.timeoutMs });
  return { header: headerMessage(etcd.header()), members: membersOf(etcd, membership) };
}

async function listedHere(etcd: EtcdContext, call: Call): Promise<Members> {
  etcd.memberOf(call).assertUser();
  const header = headerMessage(etcd.header());
  const status = await etcd.member.status();
  const membership = status.state === 'Parked' ? null : status.membership;
  return { header, members: membership === null ? [] : membersOf(etcd, membership) };
}

function membersOf({ peerScheme }: EtcdContext, { members }: ShownMembership): MemberMessage[] {
  return members.map(({ id, name, peerAddress, clientUrl, otherClientUrls = [], isVoter }: ShownMember) => ({
    ID: id,
    name,
    peerURLs: [`${peerScheme}://${peerAddress}`],
    clientURLs: clientUrl === null ? [] : [clientUrl, ...otherClientUrls],
    isLearner: !isVoter,
  }));
}

/**
 * Converts a list of peer URLs to the single address that a Quorate member has. Anything beyond scheme, host and port
 * is rejected with etcd's errors.
 */
function peerAddressOf(urls: readonly string[]): string {
  const [url] = urls;
  if (url === undefined || urls.length > 1) throw etcdError('badPeerUrls');
  const address = /^https?:\/\/([^/?#@\s]+:\d{1,5})\/?$/.exec(url)?.[1];
  if (address === undefined) throw etcdError('badPeerUrls');
  return address;
}

function idOf(id: bigint): number {
  if (id < 1n || id > BigInt(Number.MAX_SAFE_INTEGER)) throw etcdError('memberNotFound');
  return Number(id);
}
