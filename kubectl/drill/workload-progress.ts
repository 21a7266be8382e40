/** What the writers in the Job of a drill have told so far. */

import type { DrillEvent, Report } from '../../cli/drill/events.ts';
import type { Gap } from '../../cli/drill/gaps.ts';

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
    const event = JSON.parse(line) as DrillEvent;
    if (event.kind === 'Began') this.hasBegun = true;
    if (event.kind === 'Progress') this.writes = event.writes;
    if (event.kind === 'Ended') {
      const { kind: _, time_ms: __, ...report } = event;
      this.report = report;
      this.isOver = true;
    }
    if (event.kind === 'Gap' && event.gap_ms > (this.#longestGap?.gap_ms ?? 0)) {
      const { kind: _, ...gap } = event;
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
