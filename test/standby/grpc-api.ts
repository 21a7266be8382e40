/** A site as a source: the etcd v3 API as a process sees it. */

import type { ApiUsers } from '../../client/api/replication.ts';
import { QuorateError } from '../../client/errors.ts';
import { followedToJson } from '../../node/http-api/json/replication-json.ts';
import { StoreError } from '../../node/store/commands/errors.ts';
import { rangeOf } from '../../node/store/commands/range-of.ts';
import { isIncomplete } from '../../node/store/commands/replication-state.ts';
import { historyOf } from '../../node/store/testing/replays.ts';
import { batchesOf } from '../../node/store/testing/watch-batches.ts';
import type { Source, SourceBatch, SourceConnection, SourceSnapshot } from '../../standby/clusters/source.ts';
import { SourceCompacted, SourceIncomplete, SourceUnavailable } from '../../standby/errors/error.ts';
import { httpApi } from './http-api.ts';
import type { Process } from './process.ts';
import { ALL_KEYS, type Site } from './site.ts';

/** @param onAlarm called after an alarm has changed */
export function sourceAt(process: Process, site: Site, onAlarm: () => void): Source {
  const admin = httpApi(process, site);
  const deny = () => Promise.reject(new QuorateError('unauthenticated', 'this call requires the admin token'));
  return {
    admin: site.isAdminTokenKnown ? admin : { ...admin, followed: deny, changeReplication: deny },
    usesClientCertificate: false,
    responds: () =>
      connectionTo(process, site, onAlarm)
        .authStatus()
        .then(
          () => true,
          (error: unknown) => (error instanceof SourceUnavailable ? false : Promise.reject(error)),
        ),
    async connect() {
      const connection = connectionTo(process, site, onAlarm);
      await connection.position();
      return connection;
    },
  };
}

function connectionTo(process: Process, site: Site, onAlarm: () => void): SourceConnection {
  const { generation, store } = site;
  const lost = (): Error => new SourceUnavailable(`the connection to ${site.name} broke`);
  const call = <T>(serve: () => T | Promise<T>, isWrite = false): Promise<T> => {
    const onSameServer = () =>
      site.exclusively(async () => (site.generation === generation ? serve() : Promise.reject(lost())));
    return process.call(site, onSameServer, lost, isWrite);
  };
  const readCompleteCopy = <T>(read: () => T | Promise<T>): Promise<T> =>
    call(() => (isIncomplete(store.replication) ? Promise.reject(new SourceIncomplete()) : read()));
  const readCurrent = <T>(read: () => T | Promise<T>): Promise<T> =>
    call(() => (site.isReplaced ? Promise.reject(new SourceUnavailable(`${site.name} was replaced`)) : read()));
  return {
    position: () =>
      readCompleteCopy(() => {
        if (!site.hasQuorum) throw new SourceUnavailable(`${site.name} has no leader`);
        return { clusterId: site.id, revision: store.revision };
      }),
    role: () => readCompleteCopy(() => followedToJson(store)),
    isFenced: async () => site.kind === 'Quorate' && site.state === 'Fenced',
    isQuorate: async () => site.kind === 'Quorate',
    startTime: () => call(() => (site.hasMetrics ? String(generation) : null)),
    authStatus: () => call(() => ({ revision: store.auth.revision, isEnabled: store.auth.isEnabled })),
    leases: () => readCurrent(() => [...store.leases()].map(({ id }) => id)),
    ttlSecondsOf: (id) => readCurrent(() => store.lease(id)?.ttlSeconds ?? null),
    corruptAlarms: () => call(() => [...site.alarms]),
    setCorruptAlarm: (memberId, isActive) =>
      call(() => {
        site.setAlarm(memberId, isActive);
        process.world.log(`${site.name}: alarms [${[...site.alarms].map((id) => id & 0xffffn)}]`);
        onAlarm();
      }, true),
    async range({ from, to, revision, limit }) {
      const range = { ...rangeOf({ key: from, rangeEnd: to ?? ALL_KEYS.rangeEnd }, revision), limit };
      const { items, more } = await call(() => store.reads.range(range)).catch((error: unknown) =>
        Promise.reject(translated(error, revision)),
      );
      return { items, hasMore: more };
    },
    withSnapshot: async (use) =>
      use(
        await readCurrent(() =>
          isIncomplete(store.replication) ? Promise.reject(new SourceIncomplete()) : snapshotOf(site),
        ),
      ),
    async *watch(from, signal): AsyncGenerator<SourceBatch> {
      try {
        const { watch, droppedRevision } = await readCurrent(() => ({
          watch: store.watch({ ...ALL_KEYS, startRevision: from, returnPrevious: false }),
          // etcd before 3.5.18 drops the deletes of the compacted revision.
          droppedRevision: site.kind === 'Etcd' ? store.compactedRevision : 0,
        }));
        signal.addEventListener('abort', () => watch.close());
        if (signal.aborted) return watch.close();
        for await (const { events, isContinued = false } of batchesOf(watch)) {
          if (process.world.random.chance(0.3)) await process.travel();
          if (!process.isAlive) await process.travel();
          yield {
            events: events.filter(({ kind, item }) => kind === 'Put' || item.modRevision !== droppedRevision),
            isContinued,
          };
        }
      } catch (error) {
        throw translated(error, from);
      }
      if (!signal.aborted) throw lost();
    },
    close() {},
  };
}

async function snapshotOf({ store, engine }: Site): Promise<SourceSnapshot> {
  const history = await historyOf(store, engine);
  const events = history.map(({ kind, item }) => ({ kind, item }));
  const leases = [...store.leases()];
  const users = structuredClone(store.auth) as ApiUsers;
  return {
    compactedRevision: store.compactedRevision,
    users: async () => users,
    async *leases() {
      yield leases;
    },
    async *events() {
      for (let start = 0; start < events.length; start += 5) yield events.slice(start, start + 5);
    },
  };
}

function translated(error: unknown, revision: number): unknown {
  return error instanceof StoreError && error.code === 'compacted' ? new SourceCompacted(revision) : error;
}
