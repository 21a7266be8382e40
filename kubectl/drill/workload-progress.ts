/** What the writers in the Job of a drill have told so far. */
import type { Gap } from '../../cli/drill/gaps.ts';
import type { News, Report } from '../../cli/drill/news.ts';

export class WorkloadProgress {
  hasBegun = false;
  /** Whether nothing more will be told. */
  isOver = false;
  /** How many writes were acknowledged. */
  writes = 0;
  /** Null until the writers have come to their end. */
  report: Report | null = null;
  /** The last line that was no news: why the program has ended, where it has not come to a report. */
  lastMessage = 'its pod was terminated or deleted';
  #longestGap: Gap | null = null;

  hear(line: string): void {
    if (!line.startsWith('{')) {
      this.lastMessage = line;
      return;
    }
    const news = JSON.parse(line) as News;
    if (news.kind === 'Began') this.hasBegun = true;
    if (news.kind === 'Progress') this.writes = news.writes;
    if (news.kind === 'Ended') {
      const { kind: _, time_ms: __, ...report } = news;
      this.report = report;
      this.isOver = true;
    }
    if (news.kind === 'Gap' && news.gap_ms > (this.#longestGap?.gap_ms ?? 0)) {
      const { kind: _, ...gap } = news;
      this.#longestGap = gap;
    }
  }

  /** The longest gap that was told since the last call. It goes by what was heard, since the clocks here and there may differ. */
  takeLongestGap(): Gap | null {
    const gap = this.#longestGap;
    this.#longestGap = null;
    return gap;
  }
}
