/**
 * Waits while the configuration is joint: the members leave it by themselves, and meanwhile no other change is
 * possible.
 */
import type { ConfiguredView } from './cluster-view.ts';
import { type Rule, SOON_MS, skip, wait } from './rule.ts';

export const jointConsensus: Rule<ConfiguredView> = ({ configuration }) =>
  configuration.leaving === undefined
    ? skip
    : wait('a joint configuration change is in progress', [], { requeueAfterMs: SOON_MS });
