/**
 * Takes the backup that leads to the archived log: where the archive begins, and after each gap, nothing of the log can be
 * restored without one.
 */
import type { BackupRecord } from '../catalog/record.ts';
import type { Persistence } from '../persistence.ts';

export type LeadingBackupOptions = {
  readonly take: () => Promise<BackupRecord>;
  readonly persistence: Persistence;
  readonly onNews: (news: string) => void;
};

export class LeadingBackup {
  readonly #options: LeadingBackupOptions;
  /** The entry that the log goes on after; null when a backup leads there. */
  #wantedIndex: number | null = null;

  constructor(options: LeadingBackupOptions) {
    this.#options = options;
  }

  /**
   * Resolves once there is a backup that holds this entry, or at once where another call waits for one.
   *
   * @throws what time does not mend
   */
  async leadTo(index: number): Promise<void> {
    const isBeingTaken = this.#wantedIndex !== null;
    this.#wantedIndex = Math.max(index, this.#wantedIndex ?? 0);
    if (isBeingTaken) return;
    const { take, persistence, onNews } = this.#options;
    while (this.#wantedIndex !== null) {
      const beganMs = performance.now();
      try {
        const backup = await take();
        persistence.succeeded();
        onNews(`base backup ${backup.id} is complete`);
        // It may come from a member that was behind the one that sends the log.
        if (backup.index >= this.#wantedIndex) this.#wantedIndex = null;
      } catch (error) {
        // A member has sent all that it holds in vain: it gets as long a rest.
        await persistence.failed(error, performance.now() - beganMs);
      }
    }
  }
}
