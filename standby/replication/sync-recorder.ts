/** Records in the standby when it was last in sync. Its lag, its status and the failover prompt all show that time. */
import { clusterIdOf, replicationOf } from '../clusters/cluster.ts';
import { type Freshness, readFreshness } from '../fencing/freshness.ts';
import type { Session } from '../session/session.ts';

/** Members store an age beyond their clock as the time 0, which claims no write. */
const UNKNOWN_AGE_MS = Number.MAX_SAFE_INTEGER;

export class SyncRecorder {
  readonly #session: Session;
  readonly #isSourceQuorate: boolean;
  #standbyId: string | null = null;
  #previous: Freshness = { kind: 'Current' };

  constructor(session: Session, isSourceQuorate: boolean) {
    this.#session = session;
    this.#isSourceQuorate = isSourceQuorate;
  }

  /** @param sync gives the standby everything that the source has when it is called, and returns that revision */
  async record(sync: () => Promise<number>): Promise<void> {
    const session = this.#session;
    const { clock, standby, onMessage } = session.context;
    const startMs = clock.nowMs();
    // Read this first. Afterward, it could cover writes that the source received during the sync.
    const freshness = await this.#readFreshness();
    const revision = await sync();
    const problem = problemIn(freshness);
    if (problem === null || (await this.#hasProgressed(freshness))) {
      await session.change({ kind: 'Synced', revision, age_ms: this.#ageMs(freshness, startMs) });
    }
    if (problem !== null) {
      await standby.changeReplication({ kind: 'Report', problem });
      if (problem !== problemIn(this.#previous)) onMessage(problem);
    }
    this.#previous = freshness;
  }

  async #readFreshness(): Promise<Freshness> {
    const { connection, context } = this.#session;
    this.#standbyId ??= await clusterIdOf(context.standby);
    const role = this.#isSourceQuorate ? await connection.role() : null;
    if (this.#isSourceQuorate && role === null) context.warnings.unknownRole();
    return readFreshness(connection, role, this.#standbyId, context.clock.wallMs());
  }

  /** `Synced` clears the reported problem, so repeating it without progress would make the status flap. */
  async #hasProgressed(freshness: Freshness): Promise<boolean> {
    const { context } = this.#session;
    if (freshness.kind === 'Replica')
      return this.#previous.kind !== 'Replica' || this.#previous.syncedWallMs !== freshness.syncedWallMs;
    // Only `Synced` completes a copy, and ends the consent to it.
    const { state, may_recopy } = replicationOf(await context.standby.followed());
    return state !== 'Following' || may_recopy === true;
  }

  #ageMs(freshness: Freshness, startMs: number): number {
    const { clock } = this.#session.context;
    const elapsedMs = Math.ceil(clock.nowMs() - startMs);
    switch (freshness.kind) {
      case 'Current':
        return elapsedMs;
      case 'Replica':
        return Math.max(elapsedMs, clock.wallMs() - freshness.syncedWallMs);
      case 'Outdated':
        return UNKNOWN_AGE_MS;
    }
  }
}

function problemIn(freshness: Freshness): string | null {
  return freshness.kind === 'Current' ? null : freshness.problem;
}
