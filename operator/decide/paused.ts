/** While `spec.paused` is true, the operator only observes. */

import { findPauseWarning } from '../procedures/rollout/paused-rollout.ts';
import { type Rule, skip, wait } from '../procedures/rule.ts';

export const paused: Rule = (view) => {
  if (!view.spec.paused) return skip;
  const warning = findPauseWarning(view);
  return wait('spec.paused is true', warning === null ? [] : [warning], { requeueAfterMs: null, mayApply: false });
};
