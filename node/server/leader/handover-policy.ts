/**
 * Decides when a slow or misplaced leader hands over, and to which voter. Time is counted in rounds. The leader's delay
 * is estimated from below and a successor's from above, so that any doubt keeps the leader.
 */
import type { MemberId } from '../../raft/types.ts';
import type { HealthReport } from '../peers/member-calls.ts';

/** One member's mean delays in one round. */
export type Delays = {
  /** The duration of a log write, in the last round that had one. Null before the first write. */
  readonly writeMs: number | null;
  readonly hasWritten: boolean;
  /** A request's wait for a process that does not run: it is stopped, throttled or swapping. */
  readonly pauseMs: number;
  /** A request's wait for a busy event loop. Load follows the leadership, so it is no reason to hand over. */
  readonly busyMs: number;
  /** The share of the round in which the event loop ran. */
  readonly cpuShare: number;
};

export type Slowness = { readonly reason: 'SlowDisk' | 'ProcessPauses'; readonly delayMs: number };

/** A fault of the leader's position in the network. The delay is the round trip to its nearest quorum. */
export type Misplacement =
  | { readonly reason: 'Distance'; readonly delayMs: number }
  | { readonly reason: 'BrokenLink'; readonly inactive: readonly MemberId[] };

/** The leader's link to another voter. */
export type VoterLink = { readonly id: MemberId; readonly isActive: boolean; readonly roundTripMs: number };

/** A voter, and the delay that writes would have under it. */
export type Candidate = { readonly id: MemberId; readonly delayMs: number };

/** The evidence of one round. A healthy leader has no candidates. */
export type Evidence = { readonly round: number; readonly candidates: readonly Candidate[] };

/** A leader is slow if it delays requests by this share of a round. */
const SLOW_SHARE = 0.1;
const MIN_SPEEDUP = 3;
/** The zones of one region are closer than this. */
const DISTANT_ROUND_TRIP_MS = 10;
/** A log write spans up to three event loop iterations, and `busyMs` is half of one. */
const BUSY_WAITS_PER_WRITE = 6;
const KEPT_ROUNDS = 10;
const REQUIRED_ROUNDS = 8;
const MAX_EVIDENCE_AGE_ROUNDS = 120;
const COOLDOWN_ROUNDS = { afterElection: 5, afterHandover: 60, max: 3600 };

/** Classifies a leader's round. A round without writes says nothing about the disk. */
export function diagnose(delays: Delays, roundMs: number): Slowness | 'Healthy' | 'Idle' {
  const { writeMs, hasWritten, pauseMs, busyMs } = delays;
  if (pauseMs >= SLOW_SHARE * roundMs) return { reason: 'ProcessPauses', delayMs: pauseMs };
  if (!hasWritten || writeMs === null) return 'Idle';
  const delayMs = writeMs - BUSY_WAITS_PER_WRITE * busyMs;
  return delayMs >= SLOW_SHARE * roundMs ? { reason: 'SlowDisk', delayMs } : 'Healthy';
}

/** The delay that a voter reports, or null if it knows nothing about its disk. */
export function estimateVoterDelayMs({ writeMs, pauseMs, busyMs }: Delays): number | null {
  return writeMs === null ? null : Math.max(writeMs, pauseMs + busyMs);
}

/**
 * The caught-up voters that would commit much faster than the leader, fastest first. Each needs a fast quorum without
 * the leader, because its writes would otherwise wait for the slow member too.
 *
 * @param leader `commitIndex` is that of the previous round
 * @param reports the responses of the other voters
 */
export function findCandidates(
  leader: { readonly delayMs: number; readonly commitIndex: number; readonly voterCount: number },
  reports: ReadonlyMap<MemberId, HealthReport>,
): Candidate[] {
  const caughtUp = new Map([...reports].filter(([, { appliedIndex }]) => appliedIndex >= leader.commitIndex));
  const peersInQuorum = Math.floor(leader.voterCount / 2);
  return [...caughtUp]
    .map(([id, { delayMs, peers }]) => {
      const acknowledgementsMs = peers
        .flatMap((peer) => (caughtUp.has(peer.id) ? [peer.roundTripMs + caughtUp.get(peer.id)!.delayMs] : []))
        .sort((a, b) => a - b);
      return { id, delayMs: Math.max(delayMs, acknowledgementsMs[peersInQuorum - 1] ?? Number.POSITIVE_INFINITY) };
    })
    .filter(({ delayMs }) => MIN_SPEEDUP * delayMs <= leader.delayMs)
    .sort((a, b) => a.delayMs - b.delayMs);
}

/**
 * Finds a reason to look for a better placed leader. Distance does not count while a voter is missing, as in a rollout.
 * @param wasChosen whether a transfer other than a handover installed this leader, so that an administrator may want it there
 */
export function diagnoseLinks(links: readonly VoterLink[], wasChosen: boolean): Misplacement | null {
  if (links.length < 2) return null;
  const inactive = links.filter(({ isActive }) => !isActive).map(({ id }) => id);
  if (inactive.length > 0) return { reason: 'BrokenLink', inactive };
  const delayMs = measureQuorumMs(links, links.length);
  return wasChosen || delayMs < DISTANT_ROUND_TRIP_MS ? null : { reason: 'Distance', delayMs };
}

/**
 * The voters that would not have the leader's fault, best first. Each is healthy, and reaches every voter that the
 * leader reaches. No voter reaches a member that is simply down, so that is no broken link.
 *
 * @param responses has an entry for each voter that responded, even if without a report
 */
export function findBetterPlaced(
  fault: Misplacement,
  leader: { readonly commitIndex: number; readonly otherVoters: readonly MemberId[]; readonly roundMs: number },
  responses: ReadonlyMap<MemberId, HealthReport | null>,
): Candidate[] {
  const { commitIndex, otherVoters, roundMs } = leader;
  const reports = new Map<MemberId, HealthReport>();
  for (const [id, report] of responses) {
    if (report !== null && report.appliedIndex >= commitIndex && report.delayMs < SLOW_SHARE * roundMs)
      reports.set(id, report);
  }
  const reaches = (from: MemberId, to: MemberId): boolean =>
    from === to || reports.get(from)!.peers.some(({ id }) => id === to);
  const cutOff = fault.reason === 'BrokenLink' ? fault.inactive.filter((id) => !responses.has(id)) : [];
  const candidates =
    fault.reason === 'Distance'
      ? findCandidates({ delayMs: fault.delayMs, commitIndex, voterCount: otherVoters.length + 1 }, reports)
      : [...reports]
          .filter(([id]) => cutOff.some((voter) => reaches(id, voter)))
          .map(([id, { delayMs, peers }]) => ({ id, delayMs: delayMs + measureQuorumMs(peers, otherVoters.length) }))
          .sort((a, b) => a.delayMs - b.delayMs);
  return candidates.filter(({ id }) => otherVoters.every((voter) => cutOff.includes(voter) || reaches(id, voter)));
}

/** The round trip to a member's nearest quorum. */
function measureQuorumMs(links: readonly { readonly roundTripMs: number }[], otherVoterCount: number): number {
  const ascendingMs = links.map(({ roundTripMs }) => roundTripMs).sort((a, b) => a - b);
  return ascendingMs[Math.ceil(otherVoterCount / 2) - 1] ?? Number.POSITIVE_INFINITY;
}

export function addEvidence(history: readonly Evidence[], latest: Evidence): readonly Evidence[] {
  return [...history, latest].filter(({ round }) => latest.round - round < MAX_EVIDENCE_AGE_ROUNDS).slice(-KEPT_ROUNDS);
}

/** The fastest current candidate that was also a candidate in most recent rounds. */
export function chooseSuccessor(history: readonly Evidence[], excluded: readonly MemberId[]): Candidate | null {
  const isSustained = (id: MemberId): boolean =>
    history.filter(({ candidates }) => candidates.some((other) => other.id === id)).length >= REQUIRED_ROUNDS;
  return history.at(-1)?.candidates.find(({ id }) => !excluded.includes(id) && isSustained(id)) ?? null;
}

/** Records a round in which a voter reported to its leader, and keeps what `mayBeSuccessor` needs. */
export function addReportRound(reportRounds: readonly number[], round: number): readonly number[] {
  return [...reportRounds, round].slice(-REQUIRED_ROUNDS);
}

/** Whether a voter has reported often enough for `chooseSuccessor` to select it. */
export function mayBeSuccessor(reportRounds: readonly number[], round: number): boolean {
  return reportRounds.filter((reported) => round - reported <= MAX_EVIDENCE_AGE_ROUNDS).length >= REQUIRED_ROUNDS;
}

/**
 * How many rounds a leader waits before it collects evidence.
 * @param attempts the cluster's recent handovers. If the leader is slow again, they did not help.
 */
export function countCooldownRounds(attempts: number): number {
  const { afterElection, afterHandover, max } = COOLDOWN_ROUNDS;
  return attempts === 0 ? afterElection : Math.min(max, afterHandover * 2 ** (attempts - 1));
}
