/**
 * Verifies that the standby's history is a prefix of the source's. Comparing cluster IDs is not enough: etcd keeps its
 * cluster ID when it is restored from a snapshot, and so does any cluster whose volumes are rolled back.
 */

import type { Continuity } from '../../node/store/cluster/index.ts';
import type { KeyValue } from '../../node/store/types.ts';
import { pause } from '../../platform/runtime/clock.ts';
import { replicationOf } from '../clusters/cluster.ts';
import { HistoriesDiffer, SourceCompacted } from '../errors/error.ts';
import type { Session } from '../session/session.ts';
import { compareAt } from './compare.ts';
import { quoted } from './key-pairs.ts';

/** How many of the most recently written keys are read from the standby. */
const RECENT_KEYS = 64;
const RECENT_IDLE_MS = 10_000;

/**
 * Compares all keys, unless the source is known to continue the standby's history. In that case it compares only the
 * most recent writes, which is cheap, and guards against a process that was restored with its memory.
 *
 * @throws HistoriesDiffer, SourceCompacted
 */
export async function verifyHistory(session: Session, verdict: Continuity): Promise<void> {
  const { revision } = session;
  // Comparing only recent writes is enough for a standby that was verified before. Any other standby may hold a mix of
  // histories, so all of its keys are compared.
  const isTrusted = verdict === 'Continues' && replicationOf(session.initial).state === 'Following';
  const recent = isTrusted ? await recentPuts(session) : [];
  // The shortcut needs a put at the standby's latest revision. Otherwise the last revisions contain only deletes, and a
  // restored source may have deleted different keys in them.
  if (!recent.some(({ modRevision }) => modRevision === revision)) return compareAt(session, revision);
  const check = async (item: KeyValue): Promise<void> => {
    const own = await session.context.standby.get(item.key, { revision });
    if (own?.modRevision === item.modRevision && own.version === item.version && item.value.equals(own.valueBytes))
      return;
    throw new HistoriesDiffer(`key ${quoted(item.key)} differs at revision ${revision}`);
  };
  await Promise.all(recent.map(check));
}

/**
 * The source's last puts up to the standby's revision, omitting those that were overwritten or deleted by then. Empty
 * if the source's recent history is not available.
 */
async function recentPuts(session: Session): Promise<readonly KeyValue[]> {
  const { connection, revision, context } = session;
  const { clock, tuning } = context;
  const first = revision - tuning.recentRevisions;
  if (first <= 1) return [];
  const puts = new Map<string, KeyValue>();
  const done = new AbortController();
  // Time out, because the standby's revision may have no events, and the watch would then wait for the next write.
  let activeMs = clock.nowMs();
  const abortWhenIdle = async (): Promise<void> => {
    for (let seenMs = -1; seenMs !== activeMs && !done.signal.aborted;) {
      seenMs = activeMs;
      await pause(clock, Math.max(0, seenMs + RECENT_IDLE_MS - clock.nowMs()), done.signal);
    }
    done.abort();
  };
  void abortWhenIdle();
  try {
    for await (const { events, isContinued } of connection.watch(
      first,
      AbortSignal.any([session.signal, done.signal]),
    )) {
      activeMs = clock.nowMs();
      for (const { kind, item } of events) {
        if (item.modRevision > revision) return [...puts.values()];
        const keyText = item.key.toString('latin1');
        puts.delete(keyText);
        if (kind === 'Put') puts.set(keyText, item);
        if (puts.size > RECENT_KEYS) puts.delete(puts.keys().next().value!);
      }
      if (!isContinued && events.at(-1)?.item.modRevision === revision) return [...puts.values()];
    }
  } catch (error) {
    if (!(error instanceof SourceCompacted)) throw error;
  } finally {
    done.abort();
  }
  return [];
}
