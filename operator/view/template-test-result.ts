import type { TemplateTest } from '../observe/types.ts';
import { startTimeouts } from './causes.ts';
import type { ClusterView } from './cluster-view.ts';

/** The state of the test Job, in which a node that is overdue no longer counts as awaited. */
export function readTestResult(
  { observed, nowMs }: ClusterView,
  testingSinceMs: number | null,
): TemplateTest | undefined {
  const test = observed.templateTest;
  const isOverdue = testingSinceMs !== null && nowMs - testingSinceMs >= startTimeouts.Capacity.trialMs;
  return test?.kind === 'AwaitsNode' && isOverdue ? test.otherwise : test;
}
