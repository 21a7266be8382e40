/** Every state that a cluster or one of its copies has had. The production store computes them. */

import { FORMAT } from '../../node/formats/data-formats.ts';
import { type Entry, EntryKind } from '../../node/raft/types.ts';
import type { Lineage } from '../../node/store/cluster/lineage.ts';
import { encodeProposal } from '../../node/store/codec/codec.ts';
import type { Row } from '../../node/store/engine/engine.ts';
import { bootstrapRows } from '../../node/store/engine/initial-state.ts';
import { readMeta } from '../../node/store/engine/layout/meta.ts';
import { Store } from '../../node/store/store.ts';
import { MemoryEngine } from '../../node/store/testing/memory-engine.ts';
import { INITIAL_MEMBERS } from '../../node/store/testing/store-under-test.ts';
import type { Proposal } from '../../node/store/types.ts';

export const CLUSTER = { clusterId: 'c1', format: FORMAT, membership: INITIAL_MEMBERS };

/** The content of a member's volume. */
export type State = {
  readonly index: number;
  readonly term: number;
  readonly revision: number;
  /** The leader time of the last proposal. */
  readonly timeMs: number;
  readonly keysHash: string;
  readonly lineage: Lineage;
  readonly rows: readonly Row[];
  readonly log: readonly Entry[];
};

export class States {
  readonly all: State[] = [];

  async bootstrap(): Promise<State> {
    const engine = new MemoryEngine();
    await engine.write(bootstrapRows(CLUSTER));
    return this.#record(await open(engine), engine, []);
  }

  async apply(before: State, term: number, proposal: Proposal | null): Promise<State> {
    const engine = await engineWith(before.rows);
    const store = await open(engine);
    const index = before.index + 1;
    await store.apply([{ index, term, isConfiguration: false, proposal }]);
    const data = proposal === null ? Buffer.alloc(0) : encodeProposal(proposal);
    return this.#record(store, engine, [...before.log, { index, term, kind: EntryKind.Normal, data }]);
  }

  async #record(store: Store, engine: MemoryEngine, log: readonly Entry[]): Promise<State> {
    await store.writeBack();
    const { appliedIndex: index, appliedTerm: term, revision, lineage } = store;
    const { timeMs } = (await readMeta(engine)).applied;
    const keysHash = (await store.reads.hash(0)).hash;
    const state = { index, term, revision, timeMs, lineage, log, rows: engine.rows, keysHash };
    store.close();
    this.all.push(state);
    return state;
  }
}

export async function engineWith(rows: readonly Row[]): Promise<MemoryEngine> {
  const engine = new MemoryEngine();
  await engine.write(rows.map((row) => ({ kind: 'Put', ...row })));
  return engine;
}

function open(engine: MemoryEngine): Promise<Store> {
  return Store.open(engine, { maxQueuedBytesPerWatch: 0 });
}
