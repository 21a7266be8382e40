/** What a drill tells while it runs, and its report: for programs as they are here, for people as lines. */
import { type Gap, gapLength, isNotable } from './gaps.ts';

export type News =
  /** Comes while the members are not well enough to begin. */
  | { readonly time_ms: number; readonly kind: 'Waiting'; readonly why: string }
  | { readonly time_ms: number; readonly kind: 'Began'; readonly writers: number; readonly members: readonly string[] }
  /** No write is acknowledged, and it goes on. Each error comes once. */
  | ({ readonly kind: 'NoWrite' } & Gap)
  | ({ readonly kind: 'Gap' } & Gap)
  | { readonly time_ms: number; readonly kind: 'LeaderAsked'; readonly outcome: string }
  /** Comes each second. */
  | { readonly time_ms: number; readonly kind: 'Progress'; readonly writes: number; readonly reads: number }
  | ({ readonly time_ms: number; readonly kind: 'Ended' } & Report);

export type Report = {
  readonly verdict: 'PASSED' | 'FAILED';
  /** What was found first; absent after a drill that has passed. */
  readonly why?: string;
  readonly cluster_id: string;
  readonly members: readonly string[];
  readonly began: string;
  readonly ended: string;
  /** How many writes were acknowledged, and reads answered. */
  readonly writes: number;
  readonly reads: number;
  /** The longest time without an acknowledged write, and others that say something of the cluster, the longest first. */
  readonly gaps: readonly Gap[];
  /** The hash of all keys that a quorum of the members has; absent unless the drill came to its end. */
  readonly keys?: { readonly revision: number; readonly hash: string };
};

/** The lines for people; none for what only programs want. */
export function linesOf(news: News): readonly string[] {
  switch (news.kind) {
    case 'Waiting':
      return [`waiting: ${news.why}`];
    case 'Began':
      return [
        `${news.writers} writers and as many readers are running on ${news.members.join(', ')}: inject faults now`,
      ];
    case 'NoWrite':
      return [`${clock(news.time_ms)}  no write since ${clock(news.time_ms - news.gap_ms)}${circumstances(news)}`];
    case 'Gap':
      return isNotable(news) ? [`${clock(news.time_ms)}  no write for ${news.gap_ms} ms${circumstances(news)}`] : [];
    case 'LeaderAsked':
      return [`${clock(news.time_ms)}  ${news.outcome}`];
    case 'Progress':
      return [];
    case 'Ended':
      return linesOfReport(news);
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
