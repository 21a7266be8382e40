/**
 * The peer network's interface: one ordered stream of frames per peer and direction, separate streams for snapshots,
 * and a handshake that checks each member's identity.
 */

import type { SnapshotHeader } from '../data-directory/types.ts';
import type { MemberId, Message } from '../raft/types.ts';

/** The first message from each side. A mismatch closes the connection, with a reason that names both values. */
export type Hello = {
  readonly clusterId: string;
  readonly memberId: MemberId;
  readonly incarnation: string;
  /** The newest and oldest data formats that this build supports. Two members use the newest that both support. */
  readonly format: number;
  readonly oldestFormat: number;
  /**
   * The newest Raft message format that this build reads; peers never send it a newer one. 1 for builds without this
   * field.
   */
  readonly messageFormat: number;
  /** This member's peer address (host:port), so that a peer that does not know it yet can connect back. */
  readonly peerAddress: string;
  /** This member's client URL. Peers pass it to clients that need the leader. */
  readonly clientUrl: string;
  /** Further advertised client URLs, for etcd's member list. Absent if there are none. */
  readonly otherClientUrls?: readonly string[];
  readonly version: string;
  /**
   * A random number that distinguishes processes with copies of one data directory. A hello without it must still
   * parse, so that its sender learns that it is too old.
   */
  readonly runId?: number;
  /** Set by a member that has a certificate but advertises a URL without TLS, so that peers with TLS can call it. */
  readonly isPlaintext?: true;
};

/** Whether a member is connected to a quorum of its cluster, and whether it also leads. */
export type QuorumStatus = 'Leader' | 'Quorum' | 'Minority';

/**
 * Why the caller dials an address. If a member of another cluster responds, it uses this to detect that the two
 * clusters are forks of one (server/forks/resolve-fork.ts).
 */
export type Claim =
  /** The caller's membership lists a member there. */
  | {
      readonly kind: 'Member';
      readonly listedAddress: string;
      readonly listedName: string;
      readonly standing: QuorumStatus;
      readonly tokenHash: string;
    }
  /** The caller's membership listed a member there before the caller's quorum recovery. See `Ancestry`. */
  | {
      readonly kind: 'Survivor';
      readonly listedAddress: string;
      readonly ancestorIds: readonly string[];
      readonly rank: string;
    };

/** The member that the caller wants to reach. */
export type Expected = Pick<Peer, 'id' | 'incarnation' | 'etcdId'> & { readonly claim?: Claim | undefined };

export interface ForkHandler {
  /** Called for each attempt to connect to a peer. */
  claimOn(peer: MemberId): Claim | undefined;
  /** Called for a caller from another cluster. Returns whether the caller must stop. */
  supersedes(caller: Hello, expected: Expected): boolean;
}

/**
 * A member to connect to. `address` is host:port, where the host is a name or an IP address (IPv6 in brackets). Names
 * are resolved on every connection attempt.
 */
export type Peer = {
  readonly id: MemberId;
  readonly address: string;
  /** Further listed addresses, which are tried in turn while `address` fails. */
  readonly otherAddresses?: readonly string[];
  readonly incarnation: string;
  /** Overrides this member's own choice between TLS and plaintext. */
  readonly usesTls?: boolean;
  /** The ID that etcdctl knows. */
  readonly etcdId?: string;
};

/** Proposals that a follower forwards to its leader, as encoded entry data. */
export type ForwardedProposals = {
  readonly kind: 'ForwardedProposals';
  /**
   * The term of the intended leader. Any other receiver rejects the proposals, so they can be appended only in this
   * term. The sender relies on that to detect lost proposals.
   */
  readonly term: number;
  readonly proposals: readonly { readonly sequence: number; readonly data: Uint8Array }[];
};

export type ForwardRefused = {
  readonly kind: 'ForwardRefused';
  readonly term: number;
  readonly sequences: readonly number[];
  readonly reason: string;
};

/**
 * An RPC between members that is infrequent enough for JSON (keep-alives, membership, leadership transfer). Bodies are
 * JSON values: no bigint or bytes, and undefined arrives as null.
 */
export type Call = { readonly kind: 'Call'; readonly id: number; readonly method: string; readonly body: unknown };
export type CallReply = {
  readonly kind: 'CallReply';
  readonly id: number;
  readonly body: unknown;
};

export type PeerFrame =
  | { readonly kind: 'Raft'; readonly messages: readonly Message[] }
  | ForwardedProposals
  | ForwardRefused
  | Call
  | CallReply;

/**
 * The state of the link to one peer. Counters cover all connections since the process started. Each Raft message, and
 * each other frame, counts as one message.
 */
export type PeerState = {
  readonly id: MemberId;
  /** Whether the outgoing stream is currently connected. */
  readonly isConnected: boolean;
  readonly hello: Hello | null;
  /** Smoothed round-trip time; null before the first sample. */
  readonly roundTripMs: number | null;
  /** Minimum recent round-trip time, which estimates the latency without load. Null before the first sample. */
  readonly leastRoundTripMs: number | null;
  /** How far the peer's wall clock is at least ahead; negative if it is behind. Null if the peer has not reported it. */
  readonly clockSkewMs: number | null;
  readonly bytesSent: number;
  readonly bytesReceived: number;
  readonly messagesSent: number;
  readonly messagesReceived: number;
  /** Messages dropped because the peer was disconnected or the queue was full. */
  readonly messagesDropped: number;
};

export type NetworkEvents = {
  readonly forks?: ForkHandler;
  frame(from: MemberId, frame: PeerFrame): void;
  /** Part of a frame has arrived from this peer. This shows liveness while a large frame is being received. */
  receiving(from: MemberId): void;
  /**
   * A stream from or to this peer has ended. A crash ends both streams, so it fires twice. `isDeliberate` means that
   * the peer sent a goodbye frame. It does not fire when a newer stream replaces the old one, or when this member
   * closes the stream.
   */
  disconnected(from: MemberId, isDeliberate: boolean): void;
  /** The outgoing stream to the peer is connected, and frames can now be sent. */
  connected(peer: MemberId, hello: Hello): void;
  /**
   * A handshake was refused by either side. Fires on every attempt. `address` is the dialed address, or the source
   * address of the refused connection. `call` says which side dialed. If this member refuses a peer that dialed it,
   * that does not mean that this member was removed or is misconfigured.
   */
  refused(address: string, reason: RefusedHandshake, call: 'Ours' | 'Theirs'): void;
  /**
   * A peer offers a snapshot. Return a receiver with the chunk to start from, or null to decline. It fires only after
   * any earlier transfer from the same peer has ended.
   */
  snapshotOffered(from: MemberId, offer: SnapshotOffer): Promise<SnapshotReceiver | null>;
};

/**
 * Why a handshake was refused.
 *
 * - `IncarnationMismatch` refers to the caller. If an unexpected member responds, the code is `MemberIdMismatch`.
 * - `NotReady`: the other side is starting or stopping, or is connected to another copy of the caller.
 * - `UnknownMember`: the limit on connections from members that are not in the known membership was reached.
 *
 * For the other codes, the message names the two values that differ.
 */
export type RefusedHandshake = {
  readonly code:
    | 'ClusterIdMismatch'
    | 'MemberIdMismatch'
    | 'IncarnationMismatch'
    | 'FormatTooNew'
    | 'UnknownMember'
    | 'Removed'
    | 'NotReady';
  readonly message: string;
  /** With `ClusterIdMismatch`: the ID of the responder's cluster, if it has replaced the caller's. */
  readonly supersededBy?: string;
};

export type SnapshotOffer = { readonly id: string; readonly term: number; readonly header: SnapshotHeader };

export interface SnapshotReceiver {
  readonly firstChunk: number;
  /**
   * Handles one chunk; calls do not overlap. A rejection ends the transfer permanently, and is reported to the sender.
   */
  chunk(bytes: Uint8Array): Promise<void>;
  /**
   * Called after the last chunk. Resolves when the snapshot is installed, or rejects. The result is reported to the
   * sender.
   */
  complete(): Promise<void>;
  /**
   * Called exactly once if the transfer ends without `complete`. The sender may offer the same snapshot again to
   * resume.
   */
  aborted(error: Error): void;
}

export interface Network {
  /** Starts listening and connecting. Rejects if it cannot listen. */
  start(hello: Hello, events: NetworkEvents): Promise<void>;
  /**
   * Sets the members to connect to and accept. Call it on every membership change. Until the first call, callers are
   * refused with `NotReady`. The list may include this member.
   *
   * @param lastMemberId the highest member ID that is known to be assigned. Unlisted IDs up to this one are refused as
   * removed. Higher IDs belong to members that this member does not know yet. They are accepted while their stream
   * stays open, because one of them may be the leader of this lagging member (Raft thesis, section 4.1). Pass 0 if the
   * list may be incomplete, as on a joining member.
   */
  setPeers(peers: readonly Peer[], lastMemberId: MemberId): void;
  /**
   * Sends a frame.
   *
   * - Frames arrive at most once, and in order. On a congested stream, urgent frames can overtake any others. These are
   *   the Raft messages other than AppendRequests, and the calls and replies that are sent with `isUrgent`.
   * - The frame is dropped and counted if the peer is disconnected or its queue exceeds the byte limit.
   * - All frames of one event loop iteration are sent in one write. Raft messages may be split across frames.
   * - Entry data is not copied, and must not be modified afterward.
   * - A single message or frame above the frame size limit is logged and dropped.
   */
  send(to: MemberId, frame: PeerFrame, isUrgent?: boolean): void;
  /**
   * Sends a snapshot, one at a time per peer, and rejects on failure. It never delays heartbeats. If the connection
   * breaks, it reconnects a few times and resumes by calling `chunks` again. A chunk must not be modified after it is
   * yielded.
   */
  sendSnapshot(to: MemberId, offer: SnapshotOffer, chunks: (from: number) => AsyncIterable<Uint8Array>): Promise<void>;
  /** Performs one handshake with a member of another cluster. `refused` is not called if that member is unreachable. */
  probe(peer: Peer & Expected, refused: (refusal: RefusedHandshake) => void): void;
  peers(): readonly PeerState[];
  /** Sends a goodbye frame on every stream, then closes. */
  close(): Promise<void>;
}
