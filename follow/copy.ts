/** Brings the standby up to date from a snapshot of the source, by replaying the history that compaction has left. */
import { deletionOf } from '../node/store/rows/row-values.ts';
import type { LeaseId } from '../node/store/types.ts';
import { RevisionWriter } from './revision-writer.ts';
import type { Session } from './session.ts';
import { vanishedKeys } from './vanished-keys.ts';

/** Leases without keys follow with the next sync. @throws HistoriesDiffer, SourceCompacted */
export function copy(session: Session): Promise<void> {
  const { connection, context, revision } = session;
  return connection.withSnapshot(async (snapshot) => {
    const { compactedRevision } = snapshot;
    const isFirst = revision === 1;
    // Users come first, so that no key is ever readable without its permissions.
    if (isFirst) await session.setUsers(await snapshot.users());
    const ttls = new Map<LeaseId, number>();
    for await (const leases of snapshot.leases()) for (const { id, ttlSeconds } of leases) ttls.set(id, ttlSeconds);
    const writer = new RevisionWriter(session, async () => ttls, compactedRevision);
    if (!isFirst && revision < compactedRevision) {
      // The real revisions of these deletes are lost, so they all become part of the next revision.
      for await (const keys of vanishedKeys(context.standby, connection, revision, compactedRevision)) {
        await writer.add(keys.map((key) => deletionOf(key, revision + 1)));
      }
    }
    for await (const events of snapshot.events()) await writer.add(events);
    await writer.flush();
  }, session.signal);
}
