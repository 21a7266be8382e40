/** While `spec.paused` is true, the operator only observes. */
import { type Rule, skip, wait } from '../rule.ts';

export const paused: Rule = ({ spec }) =>
  spec.paused ? wait('spec.paused is true', [], { requeueAfterMs: null, mayApply: false }) : skip;
