/** Reports measurements from the tests, which docs/reference/performance.md quotes. */
import { type Gap, gapLength } from '../../cli/drill/report/gaps.ts';

export function report(what: string, value: string): void {
  console.log(`MEASURED ${what}: ${value}`);
}

/** Reports a write gap. A gap below the traffic's reporting threshold is shown as such, not as 0. */
export function reportGap(what: string, gap: Gap | null): void {
  const name = `${what}: longest gap between acknowledged writes`;
  if (gap === null) return report(name, gapLength(gap));
  const { gap_ms, stalled_ms, errors } = gap;
  report(name, `${gap_ms} ms${stalled_ms > 0 ? `, the writers' process not running for ${stalled_ms} ms of it` : ''}`);
  for (const error of errors) report(name, `meanwhile ${error}`);
}
