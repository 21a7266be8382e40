/** Takes the base backup that the archived log needs at its start and after each gap. */

import type { Backoff } from '../backoff.ts';
import type { BackupRecord } from '../catalog/record.ts';

export type BaseBackupOptions = {
  readonly take: () => Promise<BackupRecord>;
  readonly backoff: Backoff;
  readonly onMessage: (message: string) => void;
};

export class BaseBackup {
  readonly #options: BaseBackupOptions;
  /** The log index that the next base backup must contain; null if no backup is needed. */
  #wantedIndex: number | null = null;

  constructor(options: BaseBackupOptions) {
    this.#options = options;
  }

  /**
   * Takes backups until one contains the entry at `index`. If another call is already taking a backup, this call only
   * raises the target index and resolves immediately.
   * @throws permanent errors
   */
  async cover(index: number): Promise<void> {
    const isBeingTaken = this.#wantedIndex !== null;
    this.#wantedIndex = Math.max(index, this.#wantedIndex ?? 0);
    if (isBeingTaken) return;
    const { take, backoff, onMessage } = this.#options;
    while (this.#wantedIndex !== null) {
      const beganMs = performance.now();
      try {
        const backup = await take();
        backoff.succeeded();
        onMessage(`base backup ${backup.id} is complete`);
        // The backup may come from a lagging member and end before the wanted index. In that case, take another one.
        if (backup.index >= this.#wantedIndex) this.#wantedIndex = null;
      } catch (error) {
        // The failed attempt may have made a member send its whole store, so pause for at least as long as the attempt
        // took.
        await backoff.failed(error, performance.now() - beganMs);
      }
    }
  }
}
