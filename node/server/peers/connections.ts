/** This member's connections to its peers: how it presents itself, and what it does when one breaks or is refused. */
import { type MemberId, NO_MEMBER, type RaftCore } from '../../raft/types.ts';
import type { ClusterId } from '../../storage/types.ts';
import { NEWEST_FORMAT, OLDEST_FORMAT } from '../../store/formats.ts';
import type { Membership } from '../../store/types.ts';
import { addressRemedy } from '../../transport/address.ts';
import { MESSAGE_FORMAT } from '../../transport/messages.ts';
import type { Network, NetworkEvents, RefusedHandshake } from '../../transport/types.ts';
import type { Clock } from '../clock.ts';
import type { Observer } from '../observer.ts';
import type { MemberOptions } from '../options.ts';
import type { Calls } from './calls.ts';
import { RefusalLog } from './refusal-log.ts';

export type ConnectionsDependencies = {
  readonly clusterId: ClusterId;
  readonly self: MemberId;
  readonly incarnation: string;
  readonly network: Network;
  readonly raft: RaftCore;
  readonly calls: Calls;
  readonly clock: Clock;
  /** Random numbers that are uniform in [0, 1). */
  readonly random: () => number;
  readonly observer: Observer;
  readonly options: MemberOptions;
  readonly events: Pick<NetworkEvents, 'frame' | 'receiving' | 'snapshotOffered'> & {
    /** Told when a stream to a peer has begun. What an earlier one had not delivered is lost. */
    connected(peer: MemberId): void;
    /** Told when a peer refuses this member. */
    refused(reason: RefusedHandshake): void;
  };
  readonly schedule: () => void;
};

/**
 * Members that miss a leader at the same moment ask for votes at random moments within this time, so that they seldom
 * collide.
 */
const CAMPAIGN_SPREAD_MS = 50;

export class Connections {
  readonly #with: ConnectionsDependencies;
  readonly #refusals: RefusalLog;
  #hasConnected = false;
  #isClosed = false;

  constructor(dependencies: ConnectionsDependencies) {
    this.#with = dependencies;
    this.#refusals = new RefusalLog(dependencies.observer);
  }

  /**
   * Begins to listen and to connect. Rejects when this member cannot listen.
   * @param membership the newest that this member knows
   */
  async open(membership: Membership | null): Promise<void> {
    const { clusterId, self, incarnation, network, options, events } = this.#with;
    const hello = {
      clusterId,
      memberId: self,
      incarnation,
      format: NEWEST_FORMAT,
      oldestFormat: OLDEST_FORMAT,
      messageFormat: MESSAGE_FORMAT,
      peerAddress: options.peerAddress,
      clientUrl: options.clientUrl,
      version: options.version,
    };
    await network.start(hello, {
      frame: (from, frame) => events.frame(from, frame),
      receiving: (from) => events.receiving(from),
      snapshotOffered: (from, offer) => events.snapshotOffered(from, offer),
      connected: (peer) => this.#connected(peer),
      disconnected: (from, isDeliberate) => this.#disconnected(from, isDeliberate),
      refused: (address, reason, call) => {
        this.#refusals.refused(address, reason, call);
        // Only a peer's refusal of this member counts. When this member refuses one that was removed, it is not itself
        // removed.
        if (call === 'Ours') events.refused(reason);
      },
    });
    this.#compareAddress(membership);
  }

  /** Closes all connections, with a goodbye: the others then know that this member has not crashed. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#with.network.close();
  }

  /**
   * Logs a warning when the membership has another address of this member. When all members have new addresses they
   * cannot tell each other, so each has to say why it finds nobody.
   */
  #compareAddress(membership: Membership | null): void {
    const { self, options, observer } = this.#with;
    const listed = membership?.members.find(({ id }) => id === self)?.peerAddress;
    const { peerAddress: advertised } = options;
    if (listed === undefined || listed === advertised) return;
    observer.log('warn', 'own_address_differs', { listed, advertised, remedy: addressRemedy(self, advertised) });
  }

  #connected(peer: MemberId): void {
    const { raft, options, events, observer, schedule } = this.#with;
    observer.log('info', 'peer_connected', { peer });
    events.connected(peer);
    raft.reportReachable(peer);
    if (!this.#hasConnected) this.#campaignAfterStart(raft.term, options.timing.electionTimeoutMs);
    this.#hasConnected = true;
    schedule();
  }

  #disconnected(from: MemberId, isDeliberate: boolean): void {
    if (this.#isClosed) return;
    const { raft, calls, observer, schedule } = this.#with;
    observer.log('info', 'peer_disconnected', { peer: from, deliberate: isDeliberate });
    calls.disconnected(from);
    raft.reportUnreachable(from);
    // A stream that ends without a goodbye means that the process is gone, or the network: a peer that still hears the
    // leader withholds its pre-vote, so asking at once is safe and saves an election timeout.
    if (!isDeliberate && from === raft.leader) this.#leaderLost(from);
    schedule();
  }

  #leaderLost(leader: MemberId): void {
    const { raft, clock, random } = this.#with;
    raft.forgetLeader(leader);
    const { term } = raft;
    clock.after(random() * CAMPAIGN_SPREAD_MS, () => {
      if (this.#lacksLeader(term)) this.#campaign('LeaderLost');
    });
  }

  /**
   * A leader greets a member as soon as the two are connected. Where none does, all may have started anew, and would
   * wait for the election timeout in vain. A member asks more than once, since it or its peers may still replay their logs.
   */
  #campaignAfterStart(term: number, leftMs: number): void {
    const { clock, random, options } = this.#with;
    const delayMs = options.timing.heartbeatIntervalMs + random() * CAMPAIGN_SPREAD_MS;
    if (delayMs > leftMs) return;
    clock.after(delayMs, () => {
      if (!this.#lacksLeader(term)) return;
      this.#campaign('Start');
      this.#campaignAfterStart(term, leftMs - delayMs);
    });
  }

  /** A later term means that another member campaigned and got votes: campaigning now could depose the new leader. */
  #lacksLeader(term: number): boolean {
    const { raft } = this.#with;
    return !this.#isClosed && raft.leader === NO_MEMBER && raft.term === term;
  }

  #campaign(reason: 'LeaderLost' | 'Start'): void {
    this.#with.raft.campaign(reason);
    this.#with.schedule();
  }
}
