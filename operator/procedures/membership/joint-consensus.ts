/** Waits during joint consensus. The members leave it automatically, and no other change is possible until then. */

import type { ConfiguredView } from '../../view/cluster-view.ts';
import { type Rule, SOON_MS, skip, wait } from '../rule.ts';

export const jointConsensus: Rule<ConfiguredView> = ({ configuration }) =>
  configuration.leaving === undefined
    ? skip
    : wait('a joint configuration change is in progress', [], { requeueAfterMs: SOON_MS });
