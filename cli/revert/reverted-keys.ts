/** The keys that a revert's revisions changed. They may not fit into memory, so SQLite holds them. */
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import type { KeyChange } from '../../client/keys/history.ts';

export type RevertedKey = {
  readonly key: Uint8Array;
  /** The first and the last of the reverted revisions that changed the key. */
  readonly first: number;
  readonly last: number;
  /** A revision at which the key had its state from before the first of them. Many keys share it. */
  readonly earlier: number;
  /** 1 if the first of them created the key. */
  readonly isCreated: 0 | 1;
  /** 1 if the last of them deleted the key. */
  readonly isDeleted: 0 | 1;
  /** 1 if `addOtherChange` reported a change after the first of them. */
  readonly hasOtherChange: 0 | 1;
};

export class RevertedKeys implements Disposable {
  /** Without a path, the pages beyond the cache go to a private temporary file that has no name. */
  readonly #database = new DatabaseSync('');
  readonly #addChange: StatementSync;
  readonly #addOtherChange: StatementSync;

  constructor() {
    this.#database.exec(`
      PRAGMA cache_size = -16384;
      PRAGMA journal_mode = OFF;
      CREATE TABLE keys (key BLOB PRIMARY KEY, first, last, earlier, isCreated, isDeleted, hasOtherChange DEFAULT 0)
        WITHOUT ROWID;
      BEGIN`);
    this.#addChange = this.#database.prepare(`
      INSERT INTO keys (key, first, last, earlier, isCreated, isDeleted)
      VALUES (:key, :revision, :revision, :earlier, :isCreated, :isDeleted)
      ON CONFLICT DO UPDATE SET first = :revision, earlier = :earlier, isCreated = :isCreated`);
    this.#addOtherChange = this.#database.prepare('UPDATE keys SET hasOtherChange = 1 WHERE key = ? AND first < ?');
  }

  /**
   * Records a change to revert. The changes must come newest first.
   * @param earlier a revision after which all changes up to this one are reverted
   */
  addChange({ type, item }: KeyChange, earlier: number): void {
    const isDeleted = type === 'delete';
    this.#addChange.run({
      key: item.keyBytes,
      revision: item.modRevision,
      earlier,
      isCreated: Number(!isDeleted && item.version === 1),
      isDeleted: Number(isDeleted),
    });
  }

  /** Records a change that is not to be reverted, after all that are. */
  addOtherChange(key: Uint8Array, revision: number): void {
    this.#addOtherChange.run(key, revision);
  }

  /** Whether every key has exactly one change, which is a put. */
  get hasOnlySinglePuts(): boolean {
    return this.#database.prepare('SELECT 1 FROM keys WHERE isDeleted OR first < last').get() === undefined;
  }

  /** Yields the keys in order. */
  [Symbol.iterator](): Iterator<RevertedKey> {
    return this.#database.prepare('SELECT * FROM keys ORDER BY key').iterate() as Iterator<RevertedKey>;
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }
}
