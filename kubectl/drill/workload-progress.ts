/** The progress that the writers (the test clients of `kubectl quorate drill`) have reported so far. */

import type { DrillEvent, Report } from '../../cli/drill/report/events.ts';
import type { Gap } from '../../cli/drill/report/gaps.ts';

export class WorkloadProgress {
  hasStarted = false;
  /** Whether the writers' output has ended. */
  isOver = false;
  /** The number of acknowledged writes. */
  writes = 0;
  /** Null until the writers finish. */
  report: Report | null = null;
  /** The last line that was not JSON. If there is no report, this line explains why the program exited. */
  lastMessage = 'its pod was terminated or deleted';
  #longestGap: Gap | null = null;

  readLine(line: string): void {
    if (!line.startsWith('{')) {
      this.lastMessage = line;
      return;
    }
    const event = JSON.parse(line) as DrillEvent;
    if (event.kind === 'Began') this.hasStarted = true;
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

  /**
   * The longest gap (pause in writes) reported since the last call. Gaps are assigned to faults by order of arrival,
   * not by timestamp, because the pod's clock may differ from the local one.
   */
  takeLongestGap(): Gap | null {
    const gap = this.#longestGap;
    this.#longestGap = null;
    return gap;
  }
}
