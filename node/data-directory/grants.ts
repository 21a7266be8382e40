/**
 * Decides which bootstrap, join and recovery records a data directory accepts. The accepted record is called the
 * directory's grant. Accepting a record is idempotent, and excludes conflicting records.
 */
import { isDeepStrictEqual } from 'node:util';
import { GrantConflict } from './errors.ts';
import type { BootstrapRecord, ClusterId, Identity, JoinRecord, RecoveryRecord } from './types.ts';

type Grant = Identity['grant'];

/** The cluster that a grant belongs to; null if nothing has been granted. */
export function clusterIdOf(grant: Grant): ClusterId | null {
  return grant.kind === 'None' ? null : grant.record.clusterId;
}

/**
 * Returns the grant after accepting a bootstrap record, or the current grant if this same record was already accepted.
 *
 * @throws GrantConflict
 */
export function grantBootstrap(identity: Identity, record: BootstrapRecord, memberId: number): Grant {
  const wanted: Grant = { kind: 'Founder', record, memberId };
  if (isDeepStrictEqual(identity.grant, wanted)) return identity.grant;
  mustBeFree(identity, `the bootstrap record of cluster ${record.clusterId}`);
  const initialMember = record.founders.find(({ id }) => id === memberId);
  if (initialMember === undefined) throw new GrantConflict(`member ${memberId} is not one of the initial members`);
  mustBeOurs(identity, initialMember.incarnation, memberId);
  return wanted;
}

/**
 * Returns the grant after accepting a join record. A repeated join record may list different peers, because they are
 * only hints until the first snapshot arrives.
 */
export function grantJoin(identity: Identity, record: JoinRecord): Grant {
  const { grant } = identity;
  const isSame =
    grant.kind === 'Joiner' && isDeepStrictEqual({ ...grant.record, peers: null }, { ...record, peers: null });
  if (!isSame) {
    mustBeFree(identity, `the join record for cluster ${record.clusterId} as member ${record.memberId}`);
    mustBeOurs(identity, record.incarnation, record.memberId);
  } else if (isDeepStrictEqual(grant.record, record)) return grant;
  return { kind: 'Joiner', record };
}

/**
 * Returns the grant after accepting a recovery record. The member must have a state, and each recovery needs a new
 * nonce.
 */
export function grantRecovery(identity: Identity, hasState: boolean, record: RecoveryRecord, memberId: number): Grant {
  const { grant } = identity;
  const wanted: Grant = { kind: 'Survivor', record, memberId };
  if (isDeepStrictEqual(grant, wanted)) return grant;
  if (!hasState) throw new GrantConflict('there is no data to recover: this member was never part of a cluster');
  if (identity.isRemoved)
    throw new GrantConflict('this member was removed from its cluster: choose another surviving member');
  if (grant.kind === 'Survivor' && grant.record.nonce === record.nonce) {
    throw new GrantConflict(
      `nonce ${record.nonce} was already used to recover cluster ${grant.record.clusterId} from member ` +
        `${grant.memberId}`,
    );
  }
  if (clusterIdOf(grant) === record.clusterId) {
    throw new GrantConflict(`a recovered cluster requires a new ID, but ${record.clusterId} is the current one`);
  }
  return wanted;
}

function mustBeFree({ grant, isRemoved }: Identity, wanted: string): void {
  if (isRemoved) throw new GrantConflict(`this member was removed from its cluster and cannot accept ${wanted}`);
  if (grant.kind === 'None') return;
  throw new GrantConflict(
    `this member belongs to cluster ${grant.record.clusterId} (${grant.kind}) and cannot accept ${wanted}`,
  );
}

function mustBeOurs({ incarnation }: Identity, expected: string, memberId: number): void {
  if (expected === incarnation) return;
  throw new GrantConflict(
    `member ${memberId} has incarnation ${expected}, but this data directory has incarnation ${incarnation}`,
  );
}
