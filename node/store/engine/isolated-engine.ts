/**
 * The open store's only access to its engine. Transactions run one at a time, and each replaces the rows and what
 * memory knows about them in one step. Readers get a view of the last commit (store-view.ts), and never wait.
 */
import type { Engine, EngineOperation, EngineSnapshot } from './engine.ts';
import { putApplied } from './layout/meta.ts';
import { type HeldView, type RowsState, StoreView } from './store-view.ts';

/** No reader sees a transaction's writes before `commit`. It must end with `commit` or `fail`. */
export type Transaction = {
  /** The state of the last commit. */
  readonly before: RowsState;
  /** For a change that takes several writes. Its reads see them. */
  readonly engine: Omit<Engine, 'write'>;
  readonly write: Engine['write'];
  /** Writes the operations atomically with the applied index. */
  commit(operations: EngineOperation[], change?: Partial<RowsState>): Promise<void>;
  /** The engine's state is now unknown, so all later transactions fail too. */
  fail(error: unknown): void;
};

type SharedView = { readonly snapshot: EngineSnapshot; readonly view: StoreView; holders: number };

export class IsolatedEngine {
  readonly #engine: Engine;
  #state: RowsState;
  /** The view of `#state`, while a reader or a transaction holds it. */
  #shared: SharedView | null = null;
  #lastTransaction: Promise<void> = Promise.resolve();
  #failure: { readonly error: unknown } | null = null;
  #writeInProgress: readonly EngineOperation[] | null = null;

  constructor(engine: Engine, state: RowsState) {
    this.#engine = engine;
    this.#state = state;
  }

  /** @throws the error of a failed transaction. The member is about to stop then, and must serve nothing more. */
  assertIntact(): void {
    if (this.#failure !== null) throw this.#failure.error;
  }

  get writeInProgress(): readonly EngineOperation[] | null {
    return this.#writeInProgress;
  }

  /** Reads nothing, so it needs no view. */
  readonly yieldTurn = (): Promise<void> => this.#engine.yieldTurn();

  /** A view of the last commit. `WriteBuffer` provides views that include all applied entries. */
  hold(): HeldView {
    if (this.#shared === null) {
      const snapshot = this.#engine.snapshot();
      this.#shared = { snapshot, view: new StoreView(snapshot, this.#state), holders: 0 };
    }
    const shared = this.#shared;
    shared.holders += 1;
    const release = (): void => {
      if (--shared.holders > 0) return;
      if (this.#shared === shared) this.#shared = null;
      closeSnapshot(shared.snapshot);
    };
    return { view: shared.view, release };
  }

  /** Commits a transaction of one write. `make` runs when the earlier transactions have ended. */
  async write(make: (before: RowsState) => Parameters<Transaction['commit']>): Promise<void> {
    const transaction = await this.begin();
    await transaction.commit(...make(transaction.before));
  }

  async begin(): Promise<Transaction> {
    const previous = this.#lastTransaction;
    const { promise, resolve: end, reject } = Promise.withResolvers<void>();
    const fail = (error: unknown): void => {
      this.#failure ??= { error };
      reject(error);
    };
    this.#lastTransaction = promise;
    // The transaction's owner and the next one report the failure.
    promise.catch(() => {});
    const failed = (error: unknown): never => {
      fail(error);
      throw error;
    };
    // A snapshot that is taken during a write may or may not include it, so readers share this one until the commit.
    const held = await previous.then(() => this.hold()).catch(failed);
    const before = this.#state;
    const commit: Transaction['commit'] = async (operations, change) => {
      const after = { ...before, ...change };
      operations.push(putApplied(after.meta.applied, !after.tombstones.isEmpty));
      await this.#write(operations).catch(failed);
      this.#state = after;
      this.#shared = null;
      held.release();
      end();
    };
    return { before, engine: this.#engine, write: this.#write, commit, fail };
  }

  readonly #write: Engine['write'] = async (operations) => {
    this.#writeInProgress = operations;
    try {
      await this.#engine.write(operations);
    } finally {
      this.#writeInProgress = null;
    }
  };
}

/** A view that includes a transaction's writes so far. */
export function holdUncommitted({ engine, before }: Transaction): HeldView {
  const snapshot = engine.snapshot();
  return { view: new StoreView(snapshot, before), release: () => closeSnapshot(snapshot) };
}

/** Closing fails only if the engine is closed or broken, which its next read or write reports. */
function closeSnapshot(snapshot: EngineSnapshot): void {
  snapshot.close().catch(() => {});
}
