/**
 * A failback makes a former primary the standby of the cluster that replaced it, which overwrites its data. Equal
 * revisions do not make that safe: a cluster that was rolled back reuses them for other writes.
 */
import type { ApiFollowed } from '../../client/api/replication.ts';
import { REVISION_GAP } from '../../node/formats/revision-clock.ts';
import { NO_AUTH } from '../../node/store/commands/index.ts';
import { replicationOf } from '../clusters/cluster.ts';
import { ConsentRequired, FollowError, HistoriesDiffer, SourceCompacted } from '../errors/error.ts';
import { hasUsersOf, isFailbackApproved } from '../fencing/failback-approval.ts';
import type { Session } from '../session/session.ts';
import { compareKeys } from '../verification/compare.ts';
import { NewestWrite } from '../verification/continuity.ts';
import { vanishedKeys } from '../verification/vanished-keys.ts';

const ADVICE =
  'Copy what you need from this cluster (quorate export --serializable), and then follow with a new, empty cluster';

export type FormerPrimary = {
  readonly id: string;
  readonly own: ApiFollowed;
  readonly sourceRevision: number;
  /** The source's state, or null if it is an etcd or denies access. */
  readonly source: ApiFollowed | null;
};

/**
 * Checks a cluster that may be a former primary, before it follows the cluster that replaced it. Following must not
 * erase writes that exist only on the former primary. This check uses only numbers, so it can refuse a failback, but
 * cannot prove that it is safe.
 * @throws FollowError
 */
export function assertNoUnreplicatedWrites({ id, own, sourceRevision, source }: FormerPrimary): void {
  if (source?.source === id) {
    throw new FollowError(
      'the source is a standby of this cluster: complete the switchover first, or swap the two addresses',
    );
  }
  const promotion = source?.replication?.promotion;
  if (promotion?.source !== id) {
    // Without a record of the promotion, the only evidence of a failover is that it raised the source's revision by
    // `REVISION_GAP`. This cluster's unreplicated writes make the difference smaller, so compare with half of the gap.
    if (sourceRevision - own.revision < REVISION_GAP / 2) return;
    throw new FollowError(
      `the source was promoted by a failover, so this cluster may have writes that exist nowhere else. ${ADVICE}`,
    );
  }
  // `firstOwn` is the first revision that the source created after its promotion. A cluster that has reached it is
  // already replicating the source. Only the revision shows this, because in data format 5 a fenced primary and a
  // standby both have the state `Unverified`.
  const firstOwn = (promotion.last_revision ?? 0) + (promotion.forced ? REVISION_GAP : 1);
  if (replicationOf(own).state === 'Unverified' && own.revision >= firstOwn) return;
  if (promotion.last_revision !== own.revision) {
    const has = promotion.last_revision === null ? 'without a verified copy' : `at revision ${promotion.last_revision}`;
    throw new FollowError(
      `this cluster is at revision ${own.revision}, but the source took over ${has}: following it would erase writes that exist nowhere else. ${ADVICE}`,
    );
  }
  if (promotion.auth_revision !== own.auth_revision) {
    throw new FollowError(`this cluster has changes to users or roles that the source never received. ${ADVICE}`);
  }
}

/**
 * Verifies that the source has received the keys and users of this fenced cluster. Changes nothing.
 * @returns whether a watch can continue from the cluster's revision. If not, it needs a copy.
 * @throws FollowError, ConsentRequired
 */
export async function verifyFailback(session: Session, { id, source }: FormerPrimary): Promise<boolean> {
  const { initial: own, revision } = session;
  const promotion = source?.replication?.promotion;
  const gap = promotion?.source === id && promotion.forced ? REVISION_GAP : 0;
  const isCompared = await compareWithSuccessor(session, revision + gap).catch((error: unknown) => {
    if (!(error instanceof HistoriesDiffer)) throw error;
    throw new FollowError(
      `this cluster's keys are not those with which the source took over (${error.message}), so one of the two was restored or rolled back. ` +
        `Following the source would erase writes that exist nowhere else. ${ADVICE}`,
    );
  });
  if (!isFailbackApproved(own)) {
    if (!isCompared) throw unverifiable(revision, 'the source has compacted the revision at which it took over');
    if (source === null && own.auth_revision !== NO_AUTH.revision)
      throw unverifiable(revision, "comparing their users requires the source's admin token (--source-token-file)");
    if (source !== null && !hasUsersOf(own, source)) throw unverifiable(revision, 'their users or roles differ');
  }
  return isCompared && gap === 0;
}

/**
 * @param promotedRevision the source's revision that holds exactly the keys with which it was promoted
 * @returns false if the source has compacted that revision
 * @throws HistoriesDiffer, SourceCompacted
 */
async function compareWithSuccessor(session: Session, promotedRevision: number): Promise<boolean> {
  const { connection, signal, revision } = session;
  const { standby } = session.context;
  const { revision: current } = await connection.position();
  if (current < promotedRevision) throw new HistoriesDiffer(`the source is only at revision ${current}`);
  try {
    await compareKeys({ standby, connection, signal }, revision, promotedRevision);
    return true;
  } catch (error) {
    if (!(error instanceof SourceCompacted)) throw error;
  }
  // The current keys can reveal another history, but cannot rule one out: after a rollback, clients can repeat a write.
  const newest = new NewestWrite();
  for await (const _ of vanishedKeys(standby, connection, revision, current, (pair) => newest.add(pair)))
    signal.throwIfAborted();
  if (newest.revision === revision) await newest.isOnSource(session, current);
  return false;
}

function unverifiable(revision: number, why: string): ConsentRequired {
  return new ConsentRequired(
    revision,
    `cannot verify that the source has all writes of this former primary: ${why}. ` +
      'If the former primary was restored or rolled back, save what you need from it',
  );
}
