/** The replicated state other than keys: users, membership, quotas, replication and lineage. */

export { hashAuth } from './auth/auth-hash.ts';
export {
  ANY_USER,
  isReadOnly,
  isRoot,
  type Need,
  type Needs,
  needsOf,
  permits,
  ROOT_ROLE,
  toAccess,
} from './auth/authorization.ts';
export { AUTH_STATE_TOO_LARGE, applyAuthChange } from './auth/change.ts';
export { hashForEtcd } from './auth/password-hash.ts';
export { ANONYMOUS, authRevisionOf, BY_MEMBER, clientIn, refuseIfOutdated } from './auth/proposer.ts';
export {
  hasPrivateKey,
  randomTokenKey,
  replacementKey,
  tokenKeyFrom,
} from './auth/token-key.ts';
export { etcdClusterId, etcdMemberId, etcdTerm, hasEtcdIds, initialEtcdId, ownMemberId } from './etcd-ids.ts';
export {
  type Expiry,
  type LeaseCheckpoint,
  LeaseClock,
  MAX_CHECKPOINTS_PER_ENTRY,
  MAX_KEYS_PER_EXPIRY,
} from './leases/lease-clock.ts';
export { type Continuity, continuity, type Lineage, lastWriter, unknownLineage, writerOf } from './lineage.ts';
export {
  applyMembershipChange,
  awaitsPromotion,
  configurationOf,
  isUnclaimed,
  isVoter,
  leaveJoint,
} from './membership.ts';
export { textOfPrefix } from './prefix-quotas.ts';
export { type Dependency, dependencyOfCommand, refuseUnavailable } from './replication/availability.ts';
export { failbackNote, type ReplicatedState, replacementNote, successorOf } from './replication/replaced.ts';
