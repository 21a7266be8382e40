/** A cluster as the backup commands see it. The member simulation covers consensus. */

import type { ArchivedCluster } from '../../backup/log/member-logs.ts';
import type { TakeOptions } from '../../backup/snapshots/take.ts';
import type { ApiCluster } from '../../client/api/membership.ts';
import type { ApiStatus } from '../../client/api/status.ts';
import type { LogStream } from '../../client/cluster/streams.ts';
import { QuorateError } from '../../client/errors.ts';
import { encodeLogChunk } from '../../node/data-directory/log/chunk-codec.ts';
import { EngineSnapshotSource } from '../../node/data-directory/snapshot-source.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { encodeLineage } from '../../node/store/codec/lineage-codec.ts';
import { LINEAGE_ROW } from '../../node/store/engine/layout/lineage-row.ts';
import { put } from '../../node/store/testing/store-under-test.ts';
import type { Command } from '../../node/store/types.ts';
import type { Random } from '../simulation/random.ts';
import { CLUSTER, engineWith, type State, type States } from './states.ts';

export class Cluster implements ArchivedCluster {
  readonly endpoints = ['follower', 'leader'];
  state: State;
  /** The follower's state while it is behind, as after a rollback of its volume. */
  lagging: State | null = null;
  /** The first entry that has not been truncated. */
  firstIndex = 2;
  /** False for a release before 0.3.0. */
  recordsLineage = true;
  /** Runs once, while a log stream is open. */
  whileStreaming: (() => Promise<void>) | null = null;
  /** False if the archiver closed the last log stream, which a real member would have kept open. */
  hasStreamEnded = false;
  readonly #states: States;
  readonly #random: Random;
  #origins: number[] = [];
  /** The leader time minus the monotonic time. A new leader continues from the last entry. */
  #timeOffsetMs = 0;

  constructor(states: States, random: Random, state: State) {
    this.#states = states;
    this.#random = random;
    this.state = state;
  }

  /** Starts new processes on these volumes. Terms and indexes continue from there, so they are reused. */
  async start(volumes: State = this.state): Promise<void> {
    this.state = volumes;
    this.lagging = null;
    this.firstIndex = Math.min(this.firstIndex, volumes.index + 1);
    this.#origins = this.endpoints.map(() => Number.parseInt(this.#random.hex(12), 16));
    await this.elect();
  }

  async elect(): Promise<void> {
    this.state = await this.#states.apply(this.state, this.state.term + 1, null);
    this.#timeOffsetMs = this.state.timeMs - performance.now();
    await this.noteTime();
  }

  async noteTime(): Promise<void> {
    await this.#propose({ kind: 'NoteTime', timeMs: performance.now() + this.#timeOffsetMs, wallMs: Date.now() });
  }

  /** Every key is written once, so a mix of two histories stays visible in all later states. */
  async write(count: number): Promise<void> {
    for (let left = count; left > 0; left--) await this.#propose(put(`key/${this.#states.all.length}`, 'x'));
  }

  async cluster(): Promise<ApiCluster> {
    return { cluster_id: CLUSTER.clusterId } as ApiCluster;
  }

  at(endpoint: string): ReturnType<ArchivedCluster['at']> & TakeOptions['client'] {
    const state = (): State => (endpoint === 'follower' ? this.lagging : null) ?? this.state;
    return {
      status: async () => ({ applied: state().index }) as ApiStatus,
      log: async (from) => this.#log(state, from),
      keysHash: async () => state().keysHash,
      snapshot: async () => {
        const { index, term, revision, rows } = state();
        const engine = await engineWith(rows.filter(({ key }) => this.recordsLineage || !key.equals(LINEAGE_ROW)));
        const header = { ...CLUSTER, index, term, revision };
        return { chunks: new EngineSnapshotSource('backup', header, engine.snapshot()).chunks(0) };
      },
    };
  }

  #log(state: () => State, from: number): LogStream {
    if (from < this.firstIndex) throw new QuorateError('entries_gone', `entry ${from} has been truncated`);
    const lineage = this.recordsLineage ? { lineage: encodeLineage(state().lineage) } : {};
    return { clusterId: CLUSTER.clusterId, ...lineage, chunks: this.#chunks(state, from) };
  }

  async *#chunks(state: () => State, from: number): AsyncGenerator<Buffer> {
    const sent = state().log.filter(({ index }) => index >= from);
    yield encodeLogChunk(sent, 1);
    const act = this.whileStreaming;
    this.whileStreaming = null;
    await act?.();
    yield encodeLogChunk(
      state().log.filter(({ index }) => index >= from + sent.length),
      2,
    );
    this.hasStreamEnded = true;
  }

  async #propose(command: Command): Promise<void> {
    const proposal = {
      origin: this.#random.pick(this.#origins),
      sequence: 1,
      timeMs: performance.now() + this.#timeOffsetMs,
      idempotency: null,
      proposer: BY_MEMBER,
      command,
    };
    this.state = await this.#states.apply(this.state, this.state.term, proposal);
  }
}
