/**
 * Brings a standby cluster up to date: downloads a snapshot of its source, and replays the history in that snapshot.
 */
import { deletionOf } from '../../node/store/keys/index.ts';
import type { LeaseId } from '../../node/store/types.ts';
import { ConsentRequired } from '../errors/error.ts';
import type { Session } from '../session/session.ts';
import { NewestWrite } from '../verification/continuity.ts';
import { vanishedKeys } from '../verification/vanished-keys.ts';
import { RevisionWriter } from './revision-writer.ts';

/**
 * Copies the source to the standby. Leases without keys are copied later, by `syncLeases`.
 * @param mayOverwrite true if the source is known not to have been restored from a backup, or the user has consented to
 * overwriting the standby's keys
 * @throws HistoriesDiffer, SourceCompacted, ConsentRequired
 */
export function copy(session: Session, mayOverwrite: boolean): Promise<void> {
  const { connection, context, revision } = session;
  return connection.withSnapshot(async (snapshot) => {
    const { compactedRevision } = snapshot;
    const isFirst = revision === 1;
    // Copy the users first, so that no key is ever readable without access control.
    if (isFirst) await session.setUsers(await snapshot.users());
    const ttls = new Map<LeaseId, number>();
    for await (const leases of snapshot.leases()) for (const { id, ttlSeconds } of leases) ttls.set(id, ttlSeconds);
    const writer = new RevisionWriter(session, async () => ttls, compactedRevision);
    if (!isFirst && revision < compactedRevision) {
      const newest = new NewestWrite();
      // Delete the keys that the source no longer has. The source has compacted the delete events, so their real
      // revisions are unknown. Apply them all in the standby's next revision.
      for await (const keys of vanishedKeys(context.standby, connection, revision, compactedRevision, (pair) =>
        newest.add(pair),
      )) {
        await writer.add(keys.map((key) => deletionOf(key, revision + 1)));
      }
      // It is still safe to stop here: the deletes take effect only when the writer completes their revision.
      if (!mayOverwrite && !(await newest.isOnSource(session, compactedRevision))) throw mayBeRestored(revision);
    }
    await session.trustProcess();
    for await (const events of snapshot.events()) await writer.add(events);
    await writer.flush();
  }, session.signal);
}

function mayBeRestored(revision: number): ConsentRequired {
  return new ConsentRequired(
    revision,
    `the source has compacted revision ${revision}, and the standby cannot verify that the source was not restored from a backup. ` +
      'If it was, the standby may hold the only copy of later writes: save them, or fail over',
  );
}
