/**
 * One seeded run of backups, log archiving and restores. An administrator rolls back, wipes and clones the cluster,
 * objects expire, and the clock jumps.
 */
import assert from 'node:assert/strict';
import { BackupError } from '../../backup/error.ts';
import { readTimelines, timelineNumbers } from '../../backup/timelines/timelines.ts';
import { Random } from '../simulation/random.ts';
import { Archive } from './archive.ts';
import { Cluster } from './cluster.ts';
import { Restores } from './restores.ts';
import type { State } from './states.ts';

export type BackupsRun = { failure: string | null; readonly counts: Map<string, number>; readonly trace: string[] };

type Action = readonly [name: string, weight: number, act: () => unknown];

const STEPS = 32;

export async function simulateBackups(seed: string): Promise<BackupsRun> {
  const run: BackupsRun = { failure: null, counts: new Map(), trace: [] };
  using archive = new Archive((message) => run.trace.push(`  ${message}`));
  try {
    await new Scenario(new Random(`backups/${seed}`), archive, await archive.states.bootstrap()).run(run);
  } catch (error) {
    run.failure = (error as Error).message;
  }
  return run;
}

class Scenario {
  readonly #random: Random;
  readonly #archive: Archive;
  readonly #cluster: Cluster;
  readonly #restores: Restores;
  readonly #keep: number;
  #hasForked = false;
  /** Whether the destination has seen the cluster since its last rollback. Until then, it shows the old history. */
  #isHistoryKnown = true;
  /** False once a clone or a lagging member has added a backup that is not the cluster's state at its date. */
  #hasTrueDates = true;

  constructor(random: Random, archive: Archive, initial: State) {
    this.#random = random;
    this.#archive = archive;
    this.#cluster = new Cluster(archive.states, random, initial);
    this.#restores = new Restores(random, archive, this.#cluster);
    this.#keep = random.pick([1, 2, 4, 8]);
  }

  async run({ trace, counts }: BackupsRun): Promise<void> {
    const [random, archive, cluster] = [this.#random, this.#archive, this.#cluster];
    const { all } = archive.states;
    const actions: readonly Action[] = [
      ['writes', 5, () => cluster.write(random.integer(1, 6))],
      ['elections', 1, () => cluster.elect()],
      ['restarts', 1, () => cluster.start()],
      ['log truncations', random.pick([0, 2]), () => (cluster.firstIndex = cluster.state.index + random.pick([0, 1]))],
      ['backups', 3, () => this.#backUp()],
      ['archiver sessions', random.pick([0, 4, 4]), () => this.#follow()],
      ['rollbacks of one volume', random.pick([0, 1]), () => this.#rollBackFollower()],
      ['rollbacks of all volumes', random.pick([0, 2]), () => this.#rollBack(random.pick(all.slice(-20)))],
      ['wipes of all volumes', random.pick([0, 0, 1]), () => this.#rollBack(all[0]!)],
      ['clones', random.pick([0, 1]), () => this.#clone()],
      ['damaged log objects', random.pick([0, 1]), () => this.#damage()],
      ['expirations', random.pick([0, 2]), () => this.#expireAndCheck()],
      ['expirations while archiving', random.pick([0, 1]), () => this.#expireWhileArchiving()],
      ['clock jumps', random.pick([0, 2]), () => this.#restores.jumpClock()],
      ['noted times', 3, () => this.#isHistoryKnown && this.#restores.noteMoment()],
      ['restores to a time', 3, () => this.#hasTrueDates && this.#restores.toTime()],
      ['repeated restores', 1, async () => (await this.#hasLiveBackup()) && this.#restores.repeatedly()],
    ];
    const choices = actions.flatMap((action) => Array.from({ length: action[1] }, () => action));
    await cluster.start();
    for (let step = 0; step < STEPS; step++) {
      const [name, , act] = random.pick(choices);
      trace.push(`${name}, at entry ${cluster.state.index}`);
      counts.set(name, (counts.get(name) ?? 0) + 1);
      await act();
    }
    await this.#follow();
    if (this.#hasTrueDates) {
      trace.push(`a backup with a slow clock, at entry ${cluster.state.index}`);
      await this.#restores.pastSlowClock(() => this.#backUp());
    }
  }

  async #backUp(): Promise<void> {
    await this.#archive.backUp(this.#cluster, this.#keep);
    this.#isHistoryKnown = true;
    await this.#archive.checkLatest(this.#cluster);
    await this.#checkAll();
  }

  async #follow(): Promise<void> {
    await this.#archive.follow(this.#cluster);
    this.#isHistoryKnown = true;
    await this.#archive.checkLatest(this.#cluster);
    await this.#checkAll();
  }

  async #rollBack(volumes: State): Promise<void> {
    this.#hasForked = true;
    this.#isHistoryKnown = false;
    this.#restores.forgetMoments();
    await this.#cluster.start(volumes);
    await this.#cluster.write(this.#random.below(8));
  }

  async #rollBackFollower(): Promise<void> {
    const [archive, cluster] = [this.#archive, this.#cluster];
    const ancestors = archive.states.all.filter(({ log }) => log.length > 1 && cluster.state.log.includes(log.at(-1)!));
    this.#hasTrueDates = false;
    cluster.lagging = this.#random.pick(ancestors);
    cluster.whileStreaming = async () => {
      cluster.lagging = null;
    };
    if (this.#random.chance(0.5)) await archive.backUp(cluster, this.#keep, 'follower');
    else await this.#follow();
    cluster.lagging = null;
    await this.#checkAll();
  }

  /** The clone has the same destination, and archives to it while the original's archiver is connected. */
  async #clone(): Promise<void> {
    const [random, archive, cluster] = [this.#random, this.#archive, this.#cluster];
    this.#hasForked = true;
    this.#hasTrueDates = false;
    const clone = new Cluster(archive.states, random, cluster.state);
    await clone.start();
    cluster.whileStreaming = async () => {
      for (let sessions = random.integer(1, 2); sessions > 0; sessions--) {
        await clone.write(random.below(3));
        await archive.follow(clone);
      }
      if (random.chance(0.3)) await archive.backUp(clone);
      await cluster.write(random.integer(1, 5));
    };
    await archive.follow(cluster);
    await this.#checkAll();
  }

  /** A restore may fail on a damaged object, but must not return a wrong state. The administrator then removes it. */
  async #damage(): Promise<void> {
    const { objects } = this.#archive.destination;
    const logs = [...objects].filter(([name]) => name.endsWith('.entries'));
    if (logs.length === 0) return;
    const [name, bytes] = this.#random.pick(logs);
    bytes[this.#random.below(bytes.length)]! ^= 0x80;
    await this.#checkAll().catch((error: unknown) => {
      if (!(error instanceof BackupError && error.message.includes(name))) throw error;
    });
    objects.delete(name);
  }

  #expire(): void {
    const { destination, clock } = this.#archive;
    clock.advance(3_600_000);
    destination.expire(this.#random.integer(0, destination.objects.size), this.#random.chance(0.5));
  }

  async #expireAndCheck(): Promise<void> {
    const archive = this.#archive;
    const before = (await this.#hasLiveBackup()) ? await archive.restore() : null;
    const newest = (await readTimelines(archive.catalog)).at(-1)!.records.at(-1);
    this.#expire();
    const stored = [...archive.destination.objects.keys()].filter((name) => name.endsWith('.snapshot'));
    assert.equal((await archive.records()).length, stored.length, 'an expired object hides newer backups');
    if (stored.some((name) => name.endsWith(`/${newest?.id}.snapshot`)))
      assert.ok((await archive.restore()) === before, 'the expiration of older objects changes the latest state');
    // A log without any backup has too little evidence to reveal a rollback, so the next backup comes first.
    else await (this.#random.chance(0.5) ? this.#backUp() : this.#follow());
  }

  async #expireWhileArchiving(): Promise<void> {
    const cluster = this.#cluster;
    await this.#follow();
    cluster.whileStreaming = async () => {
      this.#expire();
      if (this.#random.chance(0.5)) await this.#archive.backUp(cluster, this.#keep);
      await cluster.write(this.#random.below(3));
    };
    await this.#follow();
  }

  async #hasLiveBackup(): Promise<boolean> {
    return (await readTimelines(this.#archive.catalog)).at(-1)!.records.length > 0;
  }

  async #checkAll(): Promise<void> {
    for (const record of await this.#archive.records()) await this.#archive.replayOnto(record);
    const timelines = await timelineNumbers(this.#archive.catalog);
    assert.ok(this.#hasForked || timelines.length === 1, 'a timeline was started without a fork');
  }
}
