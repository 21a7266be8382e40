/** Logs slow requests and slow batches of log entries. These are the only log lines that contain keys. */

import type { Clock } from '../../platform/runtime/clock.ts';
import type { Log } from '../../platform/runtime/log.ts';
import { RateLimitedLog } from '../../platform/runtime/rate-limited-log.ts';
import type { Admission } from '../admission/admission.ts';
import type { Observer } from '../server/api/observer.ts';
import { firstSpanOf, mainRangeOf } from '../store/commands/index.ts';
import { describeRequest, isOpenEnded } from './describe-request.ts';
import { displayRange, displayUser } from './display-text.ts';
import { costOf } from './load-table.ts';

const LINES_PER_MINUTE = 10;
const EXPENSIVE_COST = 256;

/** @param thresholdMs 0 disables the log */
export function logSlowRequests(admission: Admission, thresholdMs: number, log: Log): void {
  if (thresholdMs === 0) return;
  const { clock } = admission;
  const open = () => new RateLimitedLog((line) => log('warn', 'slow_request', line), clock, LINES_PER_MINUTE);
  // One expensive request can delay thousands of cheap ones, which must not use up its allowance.
  const [cheap, expensive] = [open(), open()];
  admission.onRequestEnd((request) => {
    if (request.durationMs < thresholdMs || isOpenEnded(request)) return;
    const lines = costOf(request) < EXPENSIVE_COST ? cheap : expensive;
    lines.log(`${request.client.host.address} ${request.method}`, () => ({
      ...describeRequest(request, clock.nowMs()),
      outcome: String(request.outcome),
    }));
  });
}

/** @param thresholdMs 0 disables the log */
export function withSlowApplyLog(observer: Observer, thresholdMs: number, clock: Clock): Observer {
  if (thresholdMs === 0) return observer;
  const lines = new RateLimitedLog((line) => observer.log('warn', 'slow_apply', line), clock, LINES_PER_MINUTE);
  return {
    ...observer,
    batchApplied: (seconds, entries, results) => {
      observer.batchApplied(seconds, entries, results);
      if (seconds * 1000 < thresholdMs) return;
      // Entries are not timed individually. One that covers a range is the most likely cause.
      const proposals = entries.flatMap(({ proposal }) => proposal ?? []);
      const suspect = proposals.find(({ command }) => firstSpanOf(command)) ?? proposals[0];
      lines.log(suspect?.command.kind ?? '', () => ({
        duration_ms: Math.round(seconds * 1000),
        first_index: entries[0]?.index,
        entries: entries.length,
        ...(suspect && {
          command: suspect.command.kind,
          user: displayUser(suspect.user ?? null),
          ...displayRange(firstSpanOf(suspect.command) ?? mainRangeOf(suspect.command)),
        }),
      }));
    },
  };
}
