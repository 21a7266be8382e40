/** An administrator's restores, and their invariants. */
import assert from 'node:assert/strict';
import { BackupError } from '../../backup/error.ts';
import { type ClosestState, TargetMissed } from '../../backup/log/target-missed.ts';
import type { Row } from '../../node/store/engine/engine.ts';
import { restoredRows } from '../../node/store/engine/initial-state.ts';
import { readMeta } from '../../node/store/engine/layout/meta.ts';
import type { Random } from '../simulation/random.ts';
import type { Archive } from './archive.ts';
import type { Cluster } from './cluster.ts';
import { CLUSTER, engineWith, type State } from './states.ts';

const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;
/** How many revisions the clients of a restored cluster see in the second before it is replaced. */
const WRITES_PER_SECOND = 50_000;

/** A time that the administrator wrote down, and the cluster's state at that time. */
type Moment = { readonly time: Date; readonly state: State };

export class Restores {
  readonly #random: Random;
  readonly #archive: Archive;
  readonly #cluster: Cluster;
  #moments: Moment[] = [];
  /** The latest time that the clock showed before it was set back; null if it never was. */
  #setBackFromMs: number | null = null;
  /** The first revision and a snapshot of each restored cluster. */
  readonly #restored: { readonly revision: number; readonly rows: readonly Row[] }[] = [];

  constructor(random: Random, archive: Archive, cluster: Cluster) {
    this.#random = random;
    this.#archive = archive;
    this.#cluster = cluster;
  }

  async jumpClock(direction: number = this.#random.pick([-1, 1])): Promise<void> {
    const random = this.#random;
    const ms = direction * (random.pick([HOUR_MS / 20, HOUR_MS, YEAR_MS]) + random.below(60_000));
    if (ms < 0) this.#setBackFromMs = Math.max(this.#setBackFromMs ?? 0, Date.now());
    this.#archive.clock.jump(ms);
    await (random.chance(0.5) ? this.#cluster.start() : this.#cluster.noteTime());
  }

  /** Writes down the time between two writes, if the clock shows it for the first time. */
  async noteMoment(): Promise<void> {
    const [{ clock }, cluster] = [this.#archive, this.#cluster];
    await cluster.write(1);
    await cluster.noteTime();
    clock.advance(5000);
    if (Date.now() > (this.#setBackFromMs ?? 0)) this.#moments.push({ time: new Date(), state: cluster.state });
    clock.advance(5000);
    await cluster.write(1);
    await cluster.noteTime();
  }

  forgetMoments(): void {
    this.#moments = [];
  }

  /** A restore to a time returns the state at that time, or names an earlier revision that can be restored. */
  async toTime(): Promise<void> {
    if (this.#moments.length === 0) return;
    const { time, state } = this.#random.pick(this.#moments);
    try {
      const { revision } = await this.#archive.restoreFile(time);
      assert.ok(revision <= state.revision, `a restore to revision ${state.revision} by time includes later writes`);
      assert.ok(revision === state.revision, 'a restore to a time silently lacks earlier writes');
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      const records = await this.#archive.records();
      const hasBase = records.some(({ taken_at }) => new Date(taken_at) < time);
      if (error instanceof TargetMissed) {
        const { closest } = error;
        assert.ok(!hasBase || closest.revision <= state.revision, 'the closest state to a time includes later writes');
        await this.#restoreClosest(closest);
      } else assert.ok(!hasBase || (this.#setBackFromMs !== null && /ambiguous/.test(error.message)), error.message);
    }
  }

  /** Every way forward that an error offers works. */
  async #restoreClosest({ revision, timeline, isLatest }: ClosestState): Promise<void> {
    for (const to of isLatest ? [revision, 'latest' as const] : [revision]) {
      const restored = await this.#archive.restoreFile(to, timeline ?? undefined);
      assert.equal(restored.revision, revision, `--to ${to} does not restore the closest state`);
    }
  }

  /**
   * Restores to a time before a backup with a slow clock. After a long idle period, that backup is still dated after
   * its predecessor, so only the cluster's own times reveal the clock. Independent actions rarely produce this order.
   */
  async pastSlowClock(backUp: () => Promise<void>): Promise<void> {
    this.forgetMoments();
    this.#archive.clock.advance(this.#random.pick([0, 3 * HOUR_MS]));
    await this.noteMoment();
    await this.jumpClock(-1);
    await backUp();
    await this.toTime();
  }

  /** Creates new clusters from the backups, or from a snapshot of an earlier attempt. */
  async repeatedly(): Promise<void> {
    const [random, archive] = [this.#random, this.#archive];
    const { revision: last } = await archive.restore();
    const { rows } = await archive.restoreFile(random.pick(['latest', last])).catch((error: unknown) => {
      if (!(error instanceof TargetMissed)) throw error;
      assert.equal(error.closest.revision, last, error.message);
      return archive.restoreFile(last);
    });
    for (let left = random.integer(1, 3); left > 0; left--) {
      const engine = await engineWith(random.pick([{ rows }, { rows }, ...this.#restored]).rows);
      await engine.write(await restoredRows(engine, CLUSTER, Date.now()));
      const { revision } = (await readMeta(engine)).applied;
      assert.ok(Number.isSafeInteger(revision) && archive.states.all.every((state) => state.revision < revision));
      for (const earlier of this.#restored) {
        const distance = revision - earlier.revision;
        assert.ok(Math.abs(distance) > WRITES_PER_SECOND, 'a restore reuses the revisions of an earlier one');
        assert.ok(distance > 0 || this.#setBackFromMs !== null, 'a restore starts below an earlier one');
      }
      this.#restored.push({ revision, rows: engine.rows });
      archive.clock.advance(1000);
    }
  }
}
