/** Writes applied changes to the storage engine (RocksDB) in the background. */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { Store } from '../../store/store.ts';
import type { Observer } from '../api/observer.ts';

export type WriteBackDependencies = {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly fatal: (error: unknown) => void;
};

export class WriteBack {
  readonly #deps: WriteBackDependencies;
  #isWriting = false;

  constructor(dependencies: WriteBackDependencies) {
    this.#deps = dependencies;
  }

  /** Starts a write if there are changes and no write is in progress. Does not wait for it. */
  start(store: Store): void {
    if (this.#isWriting || store.isWrittenBack) return;
    const { clock, observer, fatal } = this.#deps;
    const startedMs = clock.nowMs();
    this.#isWriting = true;
    store.writeBack().then(() => {
      this.#isWriting = false;
      observer.wroteBack((clock.nowMs() - startedMs) / 1000);
    }, fatal);
  }
}
