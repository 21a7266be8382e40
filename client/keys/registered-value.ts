/**
 * Decides which value a registration writes when it repairs its key.
 *
 * A value under the registration's latest lease is the application's own change, such as `draining`, and must survive
 * the move to a new lease. A value under any other lease is another client's, or comes from a backup.
 */
import type { Bytes } from '../bytes.ts';

/** One state of the key. */
export type Version = { readonly lease: string | null; readonly modRevision: number; readonly valueBytes: Bytes };

export class RegisteredValue {
  readonly registered: Bytes;
  #remembered: Version;
  #latestLease: string | null = null;

  constructor(registered: Bytes) {
    this.registered = registered;
    this.#remembered = { lease: null, modRevision: 0, valueBytes: registered };
  }

  noteGrant(lease: string): void {
    this.#latestLease = lease;
  }

  /** A watch reports the versions in order, so a lower revision means that the cluster was rolled back. */
  noteWatched(version: Version | null): void {
    if (version !== null && this.#isOwn(version)) this.#remembered = version;
  }

  /** The watch may have reported a newer version while this response was in transit. */
  noteResponse(version: Version | null): void {
    const { lease, modRevision } = this.#remembered;
    if (version?.lease !== lease || version.modRevision > modRevision) this.noteWatched(version);
  }

  /** Returns the value for a write with `lease` that replaces `present`. */
  prepareWrite(present: Version | null, lease: string): Bytes {
    if (present !== null && this.#isOwn(present)) return present.valueBytes;
    // The write succeeds only if this lease still exists, which proves that the key was deleted and did not expire.
    if (present === null && lease === this.#remembered.lease) return this.registered;
    // The key has left the remembered lease, so only a restore can bring it back there.
    this.#remembered = { lease: null, modRevision: 0, valueBytes: this.#remembered.valueBytes };
    return this.#remembered.valueBytes;
  }

  /** Until the key has moved to the latest lease, the application's changes still go to the preceding one. */
  #isOwn({ lease }: Version): boolean {
    return lease !== null && (lease === this.#latestLease || lease === this.#remembered.lease);
  }
}
