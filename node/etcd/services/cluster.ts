/**
 * `etcdserverpb.Cluster`. In etcd's API, a member is added before it starts. Quorate binds each member ID to a data
 * directory, which does not exist yet. The new ID is therefore "unclaimed" until a process joins from that peer address
 * and claims it through a log entry.
 *
 * The new member starts as a learner even if a voter was requested, so that quorum never depends on a member that has
 * not started. It is promoted once it has caught up.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { ShownMember, ShownMembership } from '../../server/api/member-status.ts';
import { etcdMemberId, ownMemberId } from '../../store/cluster/index.ts';
import type { MemberRecord, MembershipChange } from '../../store/types.ts';
import type { EtcdContext } from '../context.ts';
import { etcdError } from '../errors.ts';
import type { Call } from '../grpc/call.ts';
import { type Methods, unary } from '../grpc/method.ts';
import { type HeaderMessage, headerMessage } from '../proto/header.ts';
import { reflected } from '../proto/reflected.ts';
import { mayAdd, mayRemove } from './strict-reconfig.ts';

type MemberMessage = {
  readonly ID: bigint;
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs: readonly string[];
  readonly isLearner: boolean;
};
type Members = { readonly header: HeaderMessage; readonly members: readonly MemberMessage[] };
type ById = { readonly ID: bigint };

/** Limited because members exchange the membership in their connection handshake, whose frames are small. */
const MAX_PEER_URLS = 8;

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
    '/etcdserverpb.Cluster/MemberAdd': unary(addRequest.decode, addResponse.encode, async (request, call) => {
      const address = addressOf(etcd, request.peerURLs);
      await assertHealthy(etcd, null, call);
      if (request.isLearner) await assertBelowMaxLearners(etcd, call);
      const role = !etcd.hasEtcdFlags || request.isLearner ? {} : ({ addedAsVoter: true } as const);
      const id = await change(etcd, { kind: 'AddUnclaimed', ...address, ...role }, call);
      const response = await listed(etcd, call);
      const added = etcdMemberId(etcd.member.position().membership, id);
      return { ...response, member: response.members.find(({ ID }) => ID === added)! };
    }),
    '/etcdserverpb.Cluster/MemberRemove': unary(removeRequest.decode, removeResponse.encode, async ({ ID }, call) => {
      const id = await idOf(etcd, ID, call);
      await assertHealthy(etcd, id, call);
      await change(etcd, { kind: 'Remove', id }, call);
      return listed(etcd, call);
    }),
    '/etcdserverpb.Cluster/MemberUpdate': unary(
      updateRequest.decode,
      updateResponse.encode,
      async ({ ID, peerURLs }, call) => {
        const address = addressOf(etcd, peerURLs);
        await change(etcd, { kind: 'UpdateAddress', id: await idOf(etcd, ID, call), ...address }, call);
        return listed(etcd, call);
      },
    ),
    '/etcdserverpb.Cluster/MemberList': unary(
      listRequest.decode,
      listResponse.encode,
      async ({ linearizable }, call) => {
        if (linearizable) {
          etcd.assertServesAllCalls(call);
          etcd.requireHealthAccess(call);
          await etcd.member.readBarrier({ timeoutMs: call.timeoutMs });
        }
        return listedHere(etcd, call);
      },
    ),
    '/etcdserverpb.Cluster/MemberPromote': unary(
      promoteRequest.decode,
      promoteResponse.encode,
      async ({ ID }, call) => {
        if (etcd.hasEtcdFlags) {
          const members = await membersForRoot(etcd, call);
          if (members.some((member) => member.ID === ID && !member.isLearner)) throw etcdError('notLearner');
        }
        await change(etcd, { kind: 'Promote', id: await idOf(etcd, ID, call) }, call);
        return listed(etcd, call);
      },
    ),
  };
}

/**
 * The leader returns these errors in three cases: another change is in progress, such as a starting member's `Publish`;
 * it was just elected; or a voter's heartbeat response is late.
 */
const TRANSIENT_ERRORS: readonly string[] = ['configuration_pending', 'config_index_mismatch', 'quorum_at_risk'];
const RETRY_MS = 50;

/**
 * etcd checks only the connections between members. Quorate's leader also checks for a responsive quorum, so the change
 * is retried for up to one election timeout.
 *
 * @returns the ID of the added or changed member
 */
async function change(etcd: EtcdContext, wanted: MembershipChange, call: Call): Promise<number> {
  const retryForMs = etcd.reconfiguration === undefined ? 0 : etcd.limits.electionTimeoutMs;
  for (let waitedMs = 0; ; waitedMs += RETRY_MS) {
    try {
      return (await etcd.memberOf(call).perform('changeMembership', wanted, null, { timeoutMs: call.timeoutMs })).id;
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      if (error.code === 'member_exists') throw etcdError('peerUrlExists');
      if (waitedMs >= retryForMs || !TRANSIENT_ERRORS.includes(error.code)) throw error;
      await sleep(RETRY_MS);
    }
  }
}

/** Applies `--strict-reconfig-check`. @param removed the member to remove, or null for an addition */
async function assertHealthy(etcd: EtcdContext, removed: number | null, call: Call): Promise<void> {
  if (etcd.reconfiguration?.strictReconfigCheck !== true) return;
  etcd.memberOf(call).require('administer');
  // Use the local copy of the membership, so that a member without a quorum can respond at once.
  const status = await etcd.member.status();
  if (status.state === 'Parked' || status.membership === null) return;
  const view = {
    voters: status.membership.voters,
    self: status.memberId,
    connectedMs: etcd.reconfiguration.connectedMs,
  };
  if (!(removed === null ? mayAdd(view) : mayRemove(view, removed))) throw etcdError('unhealthy');
}

async function assertBelowMaxLearners(etcd: EtcdContext, call: Call): Promise<void> {
  const maxLearners = etcd.reconfiguration?.maxLearners ?? null;
  if (maxLearners === null) return;
  const learners = (await membersForRoot(etcd, call)).filter(({ isLearner }) => isLearner);
  if (learners.length >= maxLearners) throw etcdError('tooManyLearners');
}

async function membersForRoot(etcd: EtcdContext, call: Call): Promise<readonly MemberMessage[]> {
  const { members } = await listed(etcd, call);
  etcd.memberOf(call).require('administer');
  return members;
}

async function listed(etcd: EtcdContext, call: Call): Promise<Members> {
  const { membership } = await etcd.memberOf(call).perform('cluster', { timeoutMs: call.timeoutMs });
  return { header: headerMessage(etcd.header()), members: membersOf(etcd, membership) };
}

async function listedHere(etcd: EtcdContext, call: Call): Promise<Members> {
  const status = await etcd.member.status();
  etcd.requireHealthAccess(call);
  const header = headerMessage(etcd.header());
  const membership = status.state === 'Parked' ? null : status.membership;
  return { header, members: membership === null ? [] : membersOf(etcd, membership) };
}

function membersOf({ peerScheme }: EtcdContext, { members }: ShownMembership): MemberMessage[] {
  return members.map(({ id, name, peerAddress, isVoter, peerUrls, addedAsVoter, ...urls }: ShownMember) => ({
    ID: etcdMemberId({ members }, id),
    name,
    peerURLs: peerUrls ?? [`${peerScheme}://${peerAddress}`],
    clientURLs:
      urls.clientUrl === null
        ? (urls.clientUrls ?? urls.seenClientUrls ?? [])
        : [urls.clientUrl, ...(urls.otherClientUrls ?? [])],
    isLearner: !isVoter && addedAsVoter !== true,
  }));
}

/**
 * Members dial the first peer URL. Several URLs are accepted and stored only if the member was started with etcd's
 * flags.
 */
function addressOf(etcd: EtcdContext, urls: readonly string[]): Pick<MemberRecord, 'peerAddress' | 'peerUrls'> {
  const maxUrls = etcd.reconfiguration === undefined ? 1 : MAX_PEER_URLS;
  if (urls.length > maxUrls) throw etcdError('badPeerUrls');
  // The other members dial the URLs in this order.
  const peerUrls = urls.map((url) => url.replace(/\/$/, '')).sort();
  const [peerAddress] = peerUrls.map((url) => peerAddressOf(url, etcd.peerScheme));
  if (peerAddress === undefined) throw etcdError('badPeerUrls');
  return etcd.reconfiguration === undefined ? { peerAddress } : { peerAddress, peerUrls };
}

/** Anything beyond scheme, host and port is rejected with etcd's error. */
function peerAddressOf(url: string, ownScheme: string): string {
  const socket = /^unixs?:\/\/(\S{1,255})$/.exec(url)?.[1];
  if (socket !== undefined && ownScheme.startsWith('unix')) return socket;
  const address = /^https?:\/\/([^/?#@\s]{1,255}:\d{1,5})$/.exec(url)?.[1];
  if (address === undefined) throw etcdError('badPeerUrls');
  return address;
}

async function idOf(etcd: EtcdContext, etcdId: bigint, call: Call): Promise<number> {
  const member = etcd.memberOf(call);
  const known = ownMemberId(etcd.member.position().membership, etcdId);
  // This member may not have applied the addition yet.
  const id = known ?? ownMemberId((await member.perform('cluster', { timeoutMs: call.timeoutMs })).membership, etcdId);
  if (id !== null && id !== 0) return id;
  member.require('administer');
  throw etcdError('memberNotFound');
}
