/** Manages the connections to peers: this member's handshake, and its reaction to broken or refused connections. */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { ClusterId } from '../../data-directory/types.ts';
import { NEWEST_FORMAT, OLDEST_FORMAT } from '../../formats/data-formats.ts';
import { type MemberId, NO_MEMBER, type RaftCore } from '../../raft/types.ts';
import { etcdMemberId } from '../../store/cluster/index.ts';
import type { Membership } from '../../store/types.ts';
import { addressRemedy, isSameAddress } from '../../transport/address.ts';
import type { Network, NetworkEvents, RefusedHandshake } from '../../transport/types.ts';
import { MESSAGE_FORMAT } from '../../transport/wire/messages.ts';
import type { Observer } from '../api/observer.ts';
import type { MemberOptions } from '../api/options.ts';
import type { ForkGuard } from '../forks/fork-guard.ts';
import type { Calls } from './calls.ts';
import { RefusalLog } from './refusal-log.ts';

export type ConnectionsDependencies = {
  readonly clusterId: ClusterId;
  readonly self: MemberId;
  readonly incarnation: string;
  readonly network: Pick<Network, 'start' | 'close' | 'peers'>;
  readonly raft: Pick<
    RaftCore,
    'term' | 'leader' | 'campaign' | 'forgetLeader' | 'reportReachable' | 'reportUnreachable'
  >;
  readonly forks: ForkGuard;
  readonly calls: Pick<Calls, 'disconnected'>;
  readonly clock: Clock;
  /** Returns uniform random numbers in [0, 1). */
  readonly random: () => number;
  readonly observer: Observer;
  readonly options: Pick<
    MemberOptions,
    'peerAddress' | 'clientUrl' | 'otherClientUrls' | 'seenClientUrls' | 'version'
  > & {
    readonly timing: Pick<MemberOptions['timing'], 'heartbeatIntervalMs' | 'electionTimeoutMs'>;
  };
  readonly events: Pick<NetworkEvents, 'frame' | 'receiving' | 'snapshotOffered'> & {
    /** Called when a stream to a peer opens. Frames that an earlier stream had not delivered are lost. */
    connected(peer: MemberId): void;
    /** Called when a peer refuses this member. */
    refused(reason: RefusedHandshake): void;
  };
  readonly schedule: () => void;
};

/** The maximum random delay before a campaign. It avoids split votes when members lose the leader at the same time. */
const CAMPAIGN_SPREAD_MS = 50;

export class Connections {
  readonly #deps: ConnectionsDependencies;
  readonly #refusals: RefusalLog;
  #incompatibility: string | null = null;
  #hasConnected = false;
  #isClosed = false;

  constructor(dependencies: ConnectionsDependencies) {
    this.#deps = dependencies;
    this.#refusals = new RefusalLog(dependencies.observer);
  }

  /** Why a peer's release cannot run beside this one, if such a handshake failed after the last successful one. */
  get incompatibility(): string | null {
    return this.#incompatibility;
  }

  /**
   * Starts listening and connecting. Rejects if this member cannot listen.
   * @param membership the newest membership that this member knows
   */
  async open(membership: Membership | null): Promise<void> {
    const { clusterId, self, incarnation, network, options, events, forks, random } = this.#deps;
    const hello = {
      clusterId,
      memberId: self,
      incarnation,
      format: NEWEST_FORMAT,
      oldestFormat: OLDEST_FORMAT,
      messageFormat: MESSAGE_FORMAT,
      peerAddress: options.peerAddress,
      clientUrl: options.clientUrl,
      ...(options.otherClientUrls && { otherClientUrls: options.otherClientUrls }),
      version: options.version,
      runId: Math.floor(random() * 2 ** 48),
    };
    await network.start(hello, {
      forks,
      frame: (from, frame) => events.frame(from, frame),
      receiving: (from) => events.receiving(from),
      snapshotOffered: (from, offer) => events.snapshotOffered(from, offer),
      connected: (peer) => this.#connected(peer),
      disconnected: (from, isDeliberate) => this.#disconnected(from, isDeliberate),
      refused: (address, reason, call) => {
        this.#refusals.refused(address, reason, call);
        if (reason.code === 'FormatTooNew') this.#incompatibility = reason.message;
        // Act only if this member dialed. Refusing an incoming connection, as from a removed peer, says nothing about
        // this member.
        if (call === 'Theirs') return;
        forks.refused(address, reason);
        events.refused(reason);
      },
    });
    this.#compareAddress(membership);
  }

  /** Closes all connections with a goodbye frame, which tells peers that this member has not crashed. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#deps.network.close();
  }

  /**
   * Logs a warning if the membership lists a different address for this member. If all addresses have changed, the
   * members cannot reach each other, so each must log the cause itself.
   */
  #compareAddress(membership: Membership | null): void {
    const { self, options, observer } = this.#deps;
    const listed = membership?.members.find(({ id }) => id === self)?.peerAddress;
    const { peerAddress: advertised } = options;
    if (listed === undefined || isSameAddress(listed, advertised)) return;
    observer.log('warn', 'own_address_differs', {
      listed,
      advertised,
      remedy: addressRemedy(etcdMemberId(membership, self).toString(16), advertised),
    });
  }

  #connected(peer: MemberId): void {
    const { raft, options, events, observer, schedule } = this.#deps;
    observer.log('info', 'peer_connected', { peer });
    this.#incompatibility = null;
    options.seenClientUrls
      ?.update(this.#deps.network.peers())
      .catch((error: unknown) => observer.log('warn', 'client_urls_not_saved', { error: String(error) }));
    events.connected(peer);
    raft.reportReachable(peer);
    if (!this.#hasConnected) this.#campaignAfterStart(raft.term, options.timing.electionTimeoutMs);
    this.#hasConnected = true;
    schedule();
  }

  #disconnected(from: MemberId, isDeliberate: boolean): void {
    if (this.#isClosed) return;
    const { raft, calls, observer, schedule } = this.#deps;
    observer.log('info', 'peer_disconnected', { peer: from, deliberate: isDeliberate });
    calls.disconnected(from);
    raft.reportUnreachable(from);
    // If a connection ends without a goodbye frame (the sign of a clean close), the process or the network has failed.
    // Campaigning immediately saves an election timeout. It is safe, because peers that still receive the leader's
    // messages do not grant pre-votes.
    if (!isDeliberate && from === raft.leader) this.#leaderLost(from);
    schedule();
  }

  #leaderLost(leader: MemberId): void {
    const { raft, clock, random } = this.#deps;
    raft.forgetLeader(leader);
    const { term } = raft;
    clock.after(random() * CAMPAIGN_SPREAD_MS, () => {
      if (this.#lacksLeader(term)) this.#campaign('LeaderLost');
    });
  }

  /**
   * Campaigns early after startup. A leader contacts a member as soon as they connect. If no leader makes contact, all
   * members may have restarted, so there is no reason to wait for the election timeout. The member tries repeatedly,
   * because it or its peers may still be replaying their logs.
   */
  #campaignAfterStart(term: number, leftMs: number): void {
    const { clock, random, options } = this.#deps;
    const delayMs = options.timing.heartbeatIntervalMs + random() * CAMPAIGN_SPREAD_MS;
    if (delayMs > leftMs) return;
    clock.after(delayMs, () => {
      if (!this.#lacksLeader(term)) return;
      this.#campaign('Start');
      this.#campaignAfterStart(term, leftMs - delayMs);
    });
  }

  /**
   * Whether there is still no leader in this term. A later term means that another member campaigned and got votes, so
   * campaigning now could depose the new leader.
   */
  #lacksLeader(term: number): boolean {
    const { raft } = this.#deps;
    return !this.#isClosed && raft.leader === NO_MEMBER && raft.term === term;
  }

  #campaign(reason: 'LeaderLost' | 'Start'): void {
    this.#deps.raft.campaign(reason);
    this.#deps.schedule();
  }
}
