/**
 * Caches the key counts of recently counted ranges. Each page of a range read reports how many keys remain. Without the
 * cache, a paginated list would take quadratic time, and reading the first page would be as slow as reading the whole
 * range. The count at a given revision never changes. Counts for the newest revision are updated as keys are created
 * and deleted.
 */
import type { AppliedEvent } from '../../engine/applied-batch.ts';
import { isInSpan, type TextSpan, textSpan } from '../../keys/text-span.ts';
import type { Keys } from '../../keys/types.ts';

const MAX_REMEMBERED = 1024;
/**
 * The number of counts that are kept up to date. It is small because each created or deleted key is compared with all
 * of them.
 */
const MAX_CURRENT = 16;
/** How many key creations and deletions are kept, to bring a count from an earlier revision up to date. */
const MAX_CHANGES = 2048;
/** Limits the total key size of those changes, because a key can be as large as a request. */
const MAX_CHANGED_BYTES = 1 << 20;
/** Ranges with longer bounds are not cached. */
const MAX_BOUNDS_BYTES = 4096;

type Current = { readonly span: TextSpan; count: number };
type Change = { readonly keyText: string; readonly revision: number; readonly difference: 1 | -1 };

export class CountCache {
  readonly #counts = new Map<string, number>();
  /** The counts at the newest revision, least recently used first. */
  readonly #current = new Map<string, Current>();
  /** Created and deleted keys, oldest first. */
  #changes: Change[] = [];
  #changedBytes = 0;
  /** Changes up to this revision have been dropped from `#changes`. */
  #forgottenRevision: number;

  /** @param revision the store's current revision; earlier changes are unknown */
  constructor(revision: number) {
    this.#forgottenRevision = revision;
  }

  /** @param revision the revision of the count: the current revision or a recent one */
  get(keys: Keys, revision: number): number | null {
    const count = this.#counts.get(nameAt(keys, revision));
    if (count !== undefined) return count;
    const current = this.#current.get(nameOf(keys));
    if (current === undefined || revision < this.#forgottenRevision) return null;
    return current.count - this.#changeSince(current.span, revision);
  }

  set(keys: Keys, revision: number, count: number): void {
    if (boundsBytes(keys) > MAX_BOUNDS_BYTES) return;
    this.#counts.set(nameAt(keys, revision), count);
    forgetOldest(this.#counts, MAX_REMEMBERED);
  }

  /**
   * @param keys the counted range, which must not be a single key
   * @param revision the newest revision at the time of the count
   */
  setNewest(keys: Keys, revision: number, count: number): void {
    if (revision < this.#forgottenRevision || boundsBytes(keys) > MAX_BOUNDS_BYTES) return;
    const name = nameOf(keys);
    const span = textSpan(keys);
    this.#current.delete(name);
    this.#current.set(name, { span, count: count + this.#changeSince(span, revision) });
    forgetOldest(this.#current, MAX_CURRENT);
  }

  /** Records applied events. Call when they become visible to readers. */
  changed(events: readonly AppliedEvent[]): void {
    for (const { event, keyText, previous } of events) {
      if (event.kind === 'Put' && previous !== null) continue;
      const difference = event.kind === 'Put' ? 1 : -1;
      this.#changes.push({ keyText, revision: event.item.modRevision, difference });
      this.#changedBytes += keyText.length;
      for (const current of this.#current.values()) if (isInSpan(current.span, keyText)) current.count += difference;
    }
    if (this.#changes.length > MAX_CHANGES || this.#changedBytes > MAX_CHANGED_BYTES) this.#forgetOldChanges();
  }

  /** Forgets the counts that follow the newest revision. Call when unknown keys have changed up to `revision`. */
  forgetNewest(revision: number): void {
    this.#current.clear();
    this.#changes = [];
    this.#changedBytes = 0;
    this.#forgottenRevision = revision;
  }

  #forgetOldChanges(): void {
    let forgotten = Math.max(0, this.#changes.length - MAX_CHANGES / 2);
    for (let n = 0; n < forgotten; n += 1) this.#changedBytes -= this.#changes[n]!.keyText.length;
    for (; this.#changedBytes > MAX_CHANGED_BYTES / 2; forgotten += 1) {
      this.#changedBytes -= this.#changes[forgotten]!.keyText.length;
    }
    // The changes can precede the unknown ones of the same batch.
    this.#forgottenRevision = Math.max(this.#forgottenRevision, this.#changes[forgotten - 1]!.revision);
    this.#changes = this.#changes.slice(forgotten);
  }

  #changeSince(span: TextSpan, revision: number): number {
    let sum = 0;
    for (let n = this.#changes.length - 1; n >= 0; n -= 1) {
      const change = this.#changes[n]!;
      if (change.revision <= revision) break;
      if (isInSpan(span, change.keyText)) sum += change.difference;
    }
    return sum;
  }
}

function boundsBytes({ key, rangeEnd }: Keys): number {
  return key.length + (rangeEnd?.length ?? 0);
}

function forgetOldest(map: Map<string, unknown>, size: number): void {
  if (map.size <= size) return;
  const oldest = map.keys().next();
  if (!oldest.done) map.delete(oldest.value);
}

function nameAt(keys: Keys, revision: number): string {
  return `${revision} ${nameOf(keys)}`;
}

function nameOf({ key, rangeEnd }: Keys): string {
  return `${key.toString('base64')} ${rangeEnd === null ? '' : rangeEnd.toString('base64')}`;
}
