/**
 * The events and the final report of a drill, as JSON and as text. A "gap" is an interval without an acknowledged
 * write.
 */
import { type Gap, gapLength, isSignificant } from './gaps.ts';

export type DrillEvent =
  /** Sent while the drill waits for healthy members. */
  | { readonly time_ms: number; readonly kind: 'Waiting'; readonly why: string }
  | { readonly time_ms: number; readonly kind: 'Began'; readonly writers: number; readonly members: readonly string[] }
  /** Sent during a gap. Each error is reported only once. */
  | ({ readonly kind: 'NoWrite' } & Gap)
  | ({ readonly kind: 'Gap' } & Gap)
  | { readonly time_ms: number; readonly kind: 'LeaderAsked'; readonly outcome: string }
  /** Sent every second. */
  | { readonly time_ms: number; readonly kind: 'Progress'; readonly writes: number; readonly reads: number }
  | ({ readonly time_ms: number; readonly kind: 'Ended' } & Report);

export type Report = {
  readonly verdict: 'PASSED' | 'FAILED';
  /** The first violation; absent if the drill passed. */
  readonly why?: string;
  readonly cluster_id: string;
  readonly members: readonly string[];
  readonly began: string;
  readonly ended: string;
  /** The numbers of acknowledged writes and of completed reads. */
  readonly writes: number;
  readonly reads: number;
  /** The gaps that the cluster caused (see `isSignificant`), plus the longest gap of any cause. Longest first. */
  readonly gaps: readonly Gap[];
  /** The quorum's hash of all keys; absent if the drill ended early. */
  readonly keys?: { readonly revision: number; readonly hash: string };
};

/** Formats an event as text. Returns no lines for events that appear only in the JSON output. */
export function linesOf(event: DrillEvent): readonly string[] {
  switch (event.kind) {
    case 'Waiting':
      return [`waiting: ${event.why}`];
    case 'Began':
      return [
        `${event.writers} writers and as many readers are running on ${event.members.join(', ')}: inject faults now`,
      ];
    case 'NoWrite':
      return [`${clock(event.time_ms)}  no write since ${clock(event.time_ms - event.gap_ms)}${circumstances(event)}`];
    case 'Gap':
      return isSignificant(event)
        ? [`${clock(event.time_ms)}  no write for ${event.gap_ms} ms${circumstances(event)}`]
        : [];
    case 'LeaderAsked':
      return [`${clock(event.time_ms)}  ${event.outcome}`];
    case 'Progress':
      return [];
    case 'Ended':
      return linesOfReport(event);
  }
}

function circumstances({ stalled_ms, errors }: Gap): string {
  const stalled = stalled_ms > 0 ? ` (this process was stalled for ${stalled_ms} ms of that time)` : '';
  return `${stalled}${errors.map((error) => `; ${error}`).join('')}`;
}

export function linesOfReport({ why, writes, reads, gaps, keys }: Report): readonly string[] {
  const [longest = null] = gaps;
  const counts = `${count(writes)} writes acknowledged, ${count(reads)} reads`;
  return [
    why === undefined ? `${counts}: every write was applied exactly once, and no read was stale` : counts,
    ...(keys === undefined ? [] : [`a quorum has the same keys at revision ${count(keys.revision)}: ${keys.hash}`]),
    `longest time without a write: ${gapLength(longest)}`,
    ...(why === undefined ? [] : [why]),
  ];
}

function clock(timeMs: number): string {
  return new Date(timeMs).toTimeString().slice(0, 8);
}

function count(value: number): string {
  return value.toLocaleString('en');
}
