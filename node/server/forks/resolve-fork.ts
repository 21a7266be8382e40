/**
 * Decides which side stops when a member of another cluster dials this member. See "Split-brain protection" in
 * docs/guides/disaster-recovery.md.
 *
 * Only the called member decides, so one handshake never stops both sides. Test copies are harmless, because each rule
 * requires that the caller dialed an address from its own membership, and that this member advertises that address.
 */
import type { Ancestry } from '../../data-directory/types.ts';
import type { Claim } from '../../transport/types.ts';

export type Called = {
  readonly name: string;
  readonly peerAddress: string;
  readonly incarnation: string;
  readonly tokenHash: string;
  /** How this member started its cluster. `Other` covers a member that did not start one alone. */
  readonly origin:
    | { readonly kind: 'Empty' | 'Snapshot' | 'Other' }
    | { readonly kind: 'Recovery'; readonly ancestry: Ancestry };
  /** `Listening`: it has never served. `Alone`: it serves as the only member. */
  readonly stage: 'Listening' | 'Alone' | 'Grown';
};

export type Caller = {
  readonly clusterId: string;
  readonly expectedIncarnation: string;
  readonly expectedEtcdId?: string | undefined;
  readonly claim: Claim;
};

export type Resolution = 'CallerStops' | 'CalledStops' | 'NeitherStops';

export function resolveFork(called: Called, caller: Caller): Resolution {
  const { origin, stage } = called;
  const { claim } = caller;
  if (claim.listedAddress !== called.peerAddress) return 'NeitherStops';
  if (origin.kind !== 'Recovery') return hasLostItsCluster(called, claim) ? 'CalledStops' : 'NeitherStops';
  const { ancestry } = origin;
  const hasReplacedEtcd = ancestry.etcdId !== undefined;
  // An import lists the members that took no part in it without an incarnation.
  const isExpected =
    caller.expectedIncarnation === called.incarnation || (hasReplacedEtcd && caller.expectedIncarnation === '');
  if (!isExpected) return 'NeitherStops';
  if (claim.kind === 'Survivor') {
    const isSibling = ancestry.isInPlace && claim.ancestorIds.some((id) => ancestry.clusterIds.includes(id));
    // The first recovery wins, so that recovering an abandoned member later cannot stop the cluster that is in use.
    return isSibling && (stage === 'Grown' || ancestry.rank < claim.rank) ? 'CallerStops' : 'NeitherStops';
  }
  const isOtherImport = hasReplacedEtcd && caller.expectedEtcdId === ancestry.etcdId;
  if (!isOtherImport && !ancestry.clusterIds.includes(caller.clusterId)) return 'NeitherStops';
  if (ancestry.isInPlace && stage !== 'Listening') return 'CallerStops';
  // The recovery was unnecessary, or was made on a copy.
  return claim.standing !== 'Minority' && stage !== 'Grown' ? 'CalledStops' : 'NeitherStops';
}

/** Whether this member bootstrapped a cluster alone in the place of a member that the caller still lists. */
function hasLostItsCluster({ name, tokenHash, origin, stage }: Called, claim: Claim): boolean {
  if (claim.kind !== 'Member' || claim.listedName !== name) return false;
  // A restore is deliberate, so the remains of the old cluster must not prevent it.
  if (origin.kind === 'Snapshot') return stage === 'Listening' && claim.standing !== 'Minority';
  if (origin.kind !== 'Empty') return false;
  if (stage === 'Listening') return true;
  // Stopping a cluster that serves needs stronger evidence. Only a leader's membership is certain to be current.
  return stage === 'Alone' && claim.standing === 'Leader' && claim.tokenHash === tokenHash;
}
