import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { FaultyDisk } from '../../test/harness/faulty-disk.ts';
import { SURVIVALS } from '../../test/simulation/machine/disk.ts';
import { randomFrom } from '../raft/testing/random.ts';
import type { Engine, EngineReader } from '../store/engine/engine.ts';
import type { Membership } from '../store/types.ts';
import { type DataDirectoryOptions, openDataDirectory, type StateOrigin } from './data-directory.ts';
import type { Disk } from './disk.ts';
import { DataDamaged, GrantConflict, SnapshotDamaged } from './errors.ts';
import type { StateDescription } from './incoming-snapshot.ts';
import { openRecordEngine, recordEngineFiles } from './testing/record-engine.ts';
import type {
  BootstrapRecord,
  DataDirectory,
  Identity,
  JoinRecord,
  RestoredLog,
  SnapshotHeader,
  SnapshotToSend,
} from './types.ts';

const DIRECTORY = '/data/member';
const INCARNATION = '0123456789abcdef0123456789abcdef';
const CLUSTER = '00000000000000aa';

const BOOTSTRAP: BootstrapRecord = {
  clusterId: CLUSTER,
  founders: [{ id: 1, name: 'a', peerAddress: 'a:1', incarnation: INCARNATION }],
  snapshotPath: null,
};
const JOIN: JoinRecord = { clusterId: CLUSTER, memberId: 4, incarnation: INCARNATION, peers: [] };

function membershipAt(configIndex: number): Membership {
  return { configIndex, lastMemberId: 4, members: [], voters: [1], leaving: null };
}

async function writeState(engine: Engine, index: number, term: number, configIndex: number): Promise<void> {
  const description: StateDescription = { index, term, membership: membershipAt(configIndex) };
  await engine.write([
    { kind: 'Put', key: Buffer.from('m'), value: Buffer.from(JSON.stringify(description)) },
    { kind: 'Put', key: Buffer.from('x'), value: Buffer.from(`state at ${index}`) },
  ]);
}

async function describeState(reader: EngineReader): Promise<StateDescription> {
  const row = await reader.get(Buffer.from('m'));
  if (row === null) throw new Error('no state');
  return JSON.parse(row.toString());
}

async function initializeState(engine: Engine, origin: StateOrigin): Promise<void> {
  if (origin.kind === 'Bootstrap') return writeState(engine, 1, 1, 1);
  const { index, term } = await describeState(engine);
  return writeState(engine, index, term, index);
}

function optionsOn(disk: Disk): DataDirectoryOptions {
  return {
    disk,
    directory: DIRECTORY,
    openEngine: (directory) => openRecordEngine(disk, directory),
    engineFiles: recordEngineFiles(disk),
    initializeState,
    describeState,
    drawIncarnation: () => INCARNATION,
    maxLogSegmentBytes: 600,
    maxLogArchiveBytes: 2000,
  };
}

function open(disk: FaultyDisk): Promise<DataDirectory> {
  return openDataDirectory(optionsOn(disk.boot().disk));
}

function headerAt(index: number, term: number, clusterId = CLUSTER): SnapshotHeader {
  return { format: 1, clusterId, index, term, membership: membershipAt(index), revision: index };
}

/** Builds a leader's snapshot: file-based at an odd index, row-based at an even one. */
async function leaderSnapshot(index: number, term: number): Promise<SnapshotToSend> {
  const { disk } = new FaultyDisk().boot();
  const directory = await openDataDirectory(optionsOn(disk));
  await directory.acceptBootstrap(BOOTSTRAP, 1);
  await writeState(directory.engine!, index, term, index);
  if (index % 2 === 1) return (await directory.openSnapshotOfFiles(async () => headerAt(index, term)))!;
  return directory.openSnapshot(directory.engine!.snapshot(), headerAt(index, term));
}

async function receive(directory: DataDirectory, source: SnapshotToSend): Promise<void> {
  const incoming = await directory.startSnapshot(source.id, source.header);
  for await (const chunk of source.chunks(0)) await incoming.write(chunk);
  await incoming.finish();
  const { index, term } = source.header;
  await directory.installSnapshot(incoming, { term, vote: 0, commit: index });
}

/** The data directory's expected contents, which must survive a crash. */
type Model = {
  readonly identity: Identity;
  readonly log: RestoredLog;
  /** The applied index, currently and as of the last flush; null without a state. */
  readonly applied: { readonly latest: number; readonly flushed: number } | null;
};

type Step = { readonly after: Model; readonly act: (directory: DataDirectory) => Promise<void> };

const NEW: Model = {
  identity: { format: 1, incarnation: INCARNATION, grant: { kind: 'None' }, isRemoved: false },
  log: { base: { index: 0, term: 0 }, hardState: { term: 0, vote: 0, commit: 0 }, configuration: null, entries: [] },
  applied: null,
};

function restarted(index: number, term: number, hardState: RestoredLog['hardState']): Pick<Model, 'log' | 'applied'> {
  return {
    log: {
      base: { index, term },
      hardState,
      configuration: { membership: membershipAt(index), commit: index },
      entries: [],
    },
    applied: { latest: index, flushed: index },
  };
}

/** A random operation that is valid in this state. */
function randomStep(model: Model, random: () => number): Step {
  const below = (bound: number): number => Math.floor(random() * bound);
  const { identity, log, applied } = model;
  const { grant } = identity;
  const last = log.base.index + log.entries.length;
  if (grant.kind === 'None') {
    if (below(2) === 0) {
      const after: Model = {
        identity: { ...identity, grant: { kind: 'Founder', record: BOOTSTRAP, memberId: 1 } },
        ...restarted(1, 1, { term: 1, vote: 0, commit: 1 }),
      };
      return { after, act: (directory) => directory.acceptBootstrap(BOOTSTRAP, 1) };
    }
    const after: Model = { ...model, identity: { ...identity, grant: { kind: 'Joiner', record: JOIN } } };
    return { after, act: (directory) => directory.acceptJoin(JOIN) };
  }
  const kind = below(12);
  if (kind === 0 || applied === null) {
    const term = Math.max(1, log.hardState.term);
    const index = Math.max(last, 1) + 1 + below(5);
    const source = leaderSnapshot(index, term);
    return {
      after: { identity, ...restarted(index, term, { term, vote: 0, commit: index }) },
      act: async (directory) => {
        if (grant.kind === 'Survivor') return;
        await receive(directory, await source);
      },
      ...(grant.kind === 'Survivor' ? { after: model } : {}),
    };
  }
  if (kind === 1 && !identity.isRemoved) {
    const record = {
      clusterId: `${below(2 ** 32)
        .toString(16)
        .padStart(15, '0')}b`,
      nonce: String(random()),
    };
    const { term } = log.hardState;
    const after: Model = {
      identity: { ...identity, grant: { kind: 'Survivor', record, memberId: 1 } },
      ...restarted(applied.latest, termAt(log, applied.latest), { term, vote: 0, commit: applied.latest }),
    };
    return { after, act: (directory) => directory.acceptRecovery(record, 1, []) };
  }
  if (kind === 2 && below(8) === 0) {
    return {
      after: { ...model, identity: { ...identity, isRemoved: true } },
      act: (directory) => directory.markRemoved(),
    };
  }
  if (kind === 3 && applied.flushed > log.base.index) {
    const base = { index: applied.flushed, term: termAt(log, applied.flushed) };
    const hardState = { ...log.hardState, commit: Math.max(log.hardState.commit, base.index) };
    const entries = log.entries.filter(({ index }) => index > base.index);
    return {
      after: { ...model, log: { ...log, base, hardState, entries } },
      act: (directory) => directory.log.truncatePrefix(base),
    };
  }
  if (kind === 4) {
    return {
      after: { ...model, applied: { ...applied, flushed: applied.latest } },
      act: (directory) => directory.engine!.flush(),
    };
  }
  if (kind < 8 && applied.latest < last) {
    const latest = applied.latest + 1;
    const { membership } = log.configuration!;
    return {
      after: { ...model, applied: { ...applied, latest } },
      act: (directory) => writeState(directory.engine!, latest, termAt(log, latest), membership.configIndex),
    };
  }
  const entries = [{ index: last + 1, term: log.hardState.term, kind: 0 as const, data: Buffer.alloc(below(100)) }];
  const hardState = { ...log.hardState, vote: below(3) };
  return {
    after: { ...model, log: { ...log, hardState, entries: [...log.entries, ...entries] } },
    act: (directory) => directory.log.append({ hardState, entries, configuration: null }),
  };
}

function termAt({ base, entries }: RestoredLog, index: number): number {
  return index === base.index ? base.term : entries[index - base.index - 1]!.term;
}

/** Asserts that the data directory is in one of the allowed states, and returns that state. */
async function foundModel(directory: DataDirectory, allowed: readonly Model[], hint: string): Promise<Model> {
  const state = directory.engine === null ? null : await describeState(directory.engine);
  const text = directory.engine === null ? null : await directory.engine.get(Buffer.from('x'));
  assert.equal(text?.toString(), state === null ? undefined : `state at ${state.index}`, hint);
  for (const model of allowed) {
    const isAppliedRight =
      state === null || model.applied === null
        ? state === null && model.applied === null
        : state.index >= model.applied.flushed && state.index <= model.applied.latest;
    if (!isAppliedRight) continue;
    try {
      assert.deepEqual(
        { identity: directory.identity, log: directory.restored },
        { identity: model.identity, log: model.log },
      );
    } catch {
      continue;
    }
    return { ...model, applied: state && { latest: state.index, flushed: state.index } };
  }
  const { identity, restored } = directory;
  assert.deepEqual({ identity, log: restored, applied: state?.index ?? null }, allowed.at(-1), hint);
  throw new Error('unreachable');
}

test('a power loss during any operation leaves the state from before or after that operation', async () => {
  for (let run = 21; run <= 60; run++) {
    const random = randomFrom(run);
    const disk = new FaultyDisk(run);
    let allowed: Model[] = [NEW];
    for (let life = 0; life < 6; life++) {
      const hint = `run ${run}, life ${life}`;
      const { disk: mounted, died } = disk.boot(Math.floor(random() * 250));
      const live = async (): Promise<void> => {
        const directory = await openDataDirectory(optionsOn(mounted));
        let now = await foundModel(directory, allowed, hint);
        allowed = [now];
        for (let count = 0; count < 40; count++) {
          const step = randomStep(now, random);
          allowed = [now, step.after];
          await step.act(directory);
          now = step.after;
          allowed = [now];
        }
      };
      await Promise.race([live(), died]);
      disk.losePower(SURVIVALS[Math.floor(random() * SURVIVALS.length)]!);
    }
    const directory = await open(disk);
    await foundModel(directory, allowed, `run ${run}`);
    await directory.close();
    const states = disk
      .files()
      .filter((path) => /state-\d+\//.test(path))
      .map((path) => path.split('/')[3]);
    assert.ok(new Set(states).size <= 1, `nothing is left behind: ${states}`);
  }
});

test('state recovered after a process crash is made durable, so a later power loss does not revert it', async () => {
  const entry = { index: 2, term: 1, kind: 0 as const, data: Buffer.from('acknowledged') };
  for (let operations = 1; operations <= 60; operations++) {
    const disk = new FaultyDisk(operations);
    const { disk: mounted, died } = disk.boot(operations);
    const begin = async (): Promise<void> =>
      (await openDataDirectory(optionsOn(mounted))).acceptBootstrap(BOOTSTRAP, 1);
    await Promise.race([begin(), died]);
    const directory = await open(disk);
    await directory.acceptBootstrap(BOOTSTRAP, 1);
    await directory.log.append({ hardState: null, configuration: null, entries: [entry] });
    disk.losePower('None');
    const again = await open(disk);
    assert.deepEqual(again.restored.entries, [entry], `died after ${operations} operations`);
    await again.close();
  }
});

test('an incarnation is generated only once', async () => {
  const disk = new FaultyDisk();
  await (await open(disk)).close();
  const options = { ...optionsOn(disk.boot().disk), drawIncarnation: () => assert.fail('drawn again') };
  const directory = await openDataDirectory(options);
  assert.equal(directory.identity.incarnation, INCARNATION);
  await directory.close();
});

test('accepting a grant is idempotent and excludes other grants', async () => {
  const directory = await open(new FaultyDisk());
  await assert.rejects(directory.acceptRecovery({ clusterId: CLUSTER, nonce: 'n' }, 1, []), GrantConflict);
  await assert.rejects(directory.acceptBootstrap(BOOTSTRAP, 2), /not one of the initial members/);
  const foreign = { ...BOOTSTRAP, founders: [{ ...BOOTSTRAP.founders[0]!, incarnation: 'f'.repeat(32) }] };
  await assert.rejects(directory.acceptBootstrap(foreign, 1), /has incarnation f+/);
  await Promise.all([
    directory.acceptBootstrap(BOOTSTRAP, 1),
    directory.acceptBootstrap(structuredClone(BOOTSTRAP), 1),
  ]);
  await assert.rejects(directory.acceptBootstrap({ ...BOOTSTRAP, clusterId: '00000000000000bb' }, 1), GrantConflict);
  await assert.rejects(directory.acceptJoin(JOIN), GrantConflict);
  await assert.rejects(directory.acceptRecovery({ clusterId: CLUSTER, nonce: 'n' }, 1, []), /requires a new ID/);
  const recovery = { clusterId: '00000000000000cc', nonce: 'n' };
  await directory.acceptRecovery(recovery, 1, []);
  const { engine } = directory;
  await directory.acceptRecovery({ ...recovery }, 1, []);
  assert.equal(directory.engine, engine);
  await assert.rejects(
    directory.acceptRecovery({ clusterId: '00000000000000dd', nonce: 'n' }, 1, []),
    /nonce n was already used to recover/,
  );
  await directory.acceptRecovery({ clusterId: '00000000000000dd', nonce: 'another' }, 1, []);
  await directory.markRemoved();
  await assert.rejects(
    directory.acceptRecovery({ clusterId: '00000000000000ee', nonce: 'last' }, 1, []),
    /was removed/,
  );
  await directory.close();
});

test('a later join record may list different peers', async () => {
  const disk = new FaultyDisk();
  const directory = await open(disk);
  await directory.acceptJoin(JOIN);
  const later = { ...JOIN, peers: [{ id: 2, peerAddress: 'b:1', incarnation: 'f'.repeat(32) }] };
  await directory.acceptJoin(later);
  await assert.rejects(directory.acceptJoin({ ...later, memberId: 5 }), GrantConflict);
  await directory.close();
  assert.deepEqual((await open(disk)).identity.grant, { kind: 'Joiner', record: later });
});

test('an interrupted snapshot transfer resumes, but not after a restart', async () => {
  const disk = new FaultyDisk();
  const directory = await open(disk);
  await directory.acceptJoin(JOIN);
  const source = await leaderSnapshot(50, 2);
  const incoming = await directory.startSnapshot(source.id, source.header);
  for await (const chunk of source.chunks(0)) {
    await incoming.write(chunk);
    break;
  }
  const resumed = directory.resumableSnapshot();
  assert.equal(resumed?.id, source.id);
  assert.equal(resumed.chunkCount, 1);
  for await (const chunk of source.chunks(resumed.chunkCount)) await resumed.write(chunk);
  await resumed.finish();
  assert.equal(directory.resumableSnapshot(), null);
  await directory.close();

  const again = await open(disk);
  assert.equal(again.engine, null);
  assert.equal(again.resumableSnapshot(), null);
  await receive(again, source);
  assert.deepEqual(again.restored.base, { index: 50, term: 2 });
  await again.close();
});

test('a snapshot that is corrupt, from another cluster or inconsistent with its header is never installed', async () => {
  const directory = await open(new FaultyDisk());
  await directory.acceptJoin(JOIN);
  await assert.rejects(directory.startSnapshot('x', headerAt(50, 2, '00000000000000bb')), SnapshotDamaged);
  const source = await leaderSnapshot(50, 2);
  const chunks: Buffer[] = [];
  for await (const chunk of source.chunks(0)) chunks.push(chunk);

  const damaged = await directory.startSnapshot(source.id, source.header);
  await damaged.write(chunks[0]!);
  const flipped = Buffer.from(chunks[1]!);
  flipped[60]! ^= 1;
  await assert.rejects(damaged.write(flipped), SnapshotDamaged);
  assert.equal(directory.resumableSnapshot(), null, 'the transfer starts over');

  const short = await directory.startSnapshot(source.id, source.header);
  await short.write(chunks[0]!);
  await assert.rejects(short.finish(), /ends after chunk 0/);

  const engine = await openRecordEngine(new FaultyDisk().boot().disk, '/data');
  await writeState(engine, 49, 2, 49);
  await assert.rejects(
    receive(directory, directory.openSnapshot(engine.snapshot(), headerAt(50, 2))),
    /its header says 50/,
  );
  assert.equal(directory.engine, null);
  await directory.close();
});

test('a data directory in a state that no crash can produce is rejected', async () => {
  const prepared = async (): Promise<FaultyDisk> => {
    const disk = new FaultyDisk();
    const directory = await open(disk);
    await directory.acceptBootstrap(BOOTSTRAP, 1);
    for (let index = 2; index <= 30; index++) {
      await directory.log.append({
        hardState: null,
        configuration: null,
        entries: [{ index, term: 1, kind: 0, data: Buffer.alloc(50) }],
      });
    }
    await writeState(directory.engine!, 20, 1, 1);
    await directory.engine!.flush();
    await directory.close();
    return disk;
  };
  const refused = async (what: RegExp, damage: (disk: FaultyDisk) => void | Promise<void>): Promise<void> => {
    const disk = await prepared();
    await damage(disk);
    await assert.rejects(open(disk), (error) => {
      assert.ok(error instanceof DataDamaged);
      assert.match(error.message, what);
      if (!/identity is damaged.*(missing, although|checksum)/s.test(error.message))
        assert.equal(error.identity?.incarnation, INCARNATION);
      return true;
    });
  };
  const forget = (disk: FaultyDisk, pattern: RegExp): void => {
    for (const path of disk.files()) if (pattern.test(path)) disk.remove(path);
  };
  const rewriteState = async (disk: FaultyDisk, index: number, term: number): Promise<void> => {
    const engine = await openRecordEngine(disk.boot().disk, join(DIRECTORY, 'state-1'));
    await writeState(engine, index, term, 1);
    await engine.flush();
  };
  await refused(/identity is damaged.*it is missing/s, (disk) => forget(disk, /identity/));
  await refused(/segments are missing/, (disk) => forget(disk, /segment/));
  await refused(/state-1 is missing/, async (disk) => disk.remove(join(DIRECTORY, 'state-1')));
  await refused(/the log ends at 30/, (disk) => rewriteState(disk, 31, 1));
  await refused(/started at 1/, (disk) => rewriteState(disk, 0, 1));
  await refused(/with term 2, but the log has it with term 1/, (disk) => rewriteState(disk, 20, 2));
  await refused(/does not match its checksum/, (disk) => {
    const path = join(DIRECTORY, 'identity');
    const content = Buffer.from(disk.content(path));
    content[100]! ^= 1;
    disk.setContent(path, content);
  });
});

test('a state older than the log’s base is rejected', async () => {
  const disk = new FaultyDisk();
  const directory = await open(disk);
  await directory.acceptBootstrap(BOOTSTRAP, 1);
  await directory.log.append({
    hardState: null,
    configuration: null,
    entries: [{ index: 2, term: 1, kind: 0, data: Buffer.alloc(0) }],
  });
  await directory.log.truncatePrefix({ index: 2, term: 1 });
  await directory.close();
  await assert.rejects(open(disk), /applied index 1, but the log starts after 2/);
});

test('an initial member can bootstrap from a backup', async () => {
  const source = await leaderSnapshot(50, 2);
  const disk = new FaultyDisk();
  const { disk: mounted } = disk.boot();
  const chunks: Buffer[] = [];
  for await (const chunk of source.chunks(0)) chunks.push(chunk);
  const file = await mounted.open('/data/backup', 'create');
  await file.write(chunks, 0);
  const directory = await openDataDirectory(optionsOn(mounted));
  await directory.acceptBootstrap({ ...BOOTSTRAP, snapshotPath: '/data/backup' }, 1);
  assert.deepEqual(directory.restored.base, { index: 1, term: 1 });
  const row = await directory.engine!.get(Buffer.from('x'));
  assert.equal(row?.toString(), 'state at 1', 'rows of the backup, then the bootstrap rows');
  await assert.rejects(directory.acceptBootstrap(BOOTSTRAP, 1), GrantConflict);
  await directory.close();
});
