/** Decides what an import does with each key. Pure. */
import { hash } from 'node:crypto';
import type { KeyValue } from '../../client/keys/key-value.ts';
import { isLockKey } from '../key-sync/changes.ts';
import type { Entry } from './entry.ts';

/** `kept`: the key exists with a different value or a lease. */
export type Outcome = 'created' | 'overwritten' | 'unchanged' | 'kept' | 'skipped';
export type Policy = { readonly overwrite?: true; readonly includeLeased?: true };

/** The key in the cluster; null if it does not exist. */
export type Existing = Pick<KeyValue, 'valueBytes' | 'lease'> | null;

export function decideOutcome(entry: Entry, existing: Existing, policy: Policy): Outcome {
  if (existing === null) return decide(entry, 'Absent', policy);
  if (matches(entry, existing)) return decide(entry, 'Equal', policy);
  return isLockKey(entry.key, existing.lease) ? 'skipped' : decide(entry, 'Different', policy);
}

/** A lease is a difference, because the key would vanish with it, unless the file says that the key has one. */
export function matches(entry: Entry, { valueBytes, lease }: NonNullable<Existing>): boolean {
  return entry.value.equals(valueBytes) && (lease === null || entry.isLeased === true);
}

function decide(entry: Entry, existing: 'Absent' | 'Equal' | 'Different', policy: Policy): Outcome {
  // Without its lease, the key of a lock or a session would never expire.
  if (entry.isLeased && !policy.includeLeased) return 'skipped';
  if (existing === 'Absent') return 'created';
  if (existing === 'Equal') return 'unchanged';
  return policy.overwrite ? 'overwritten' : 'kept';
}

export function isWrite(outcome: Outcome): boolean {
  return outcome === 'created' || outcome === 'overwritten';
}

/** `addedBytes` is the change in the size of the stored keys and values, if the entry is written. */
export type Prediction = {
  readonly entry: Entry;
  readonly outcome: Outcome;
  readonly addedBytes: number;
  readonly existing: Existing;
};

/** Decides as if the earlier entries had been written. */
export class OutcomePredictor {
  readonly #policy: Policy;
  readonly #mayRepeat: (key: Buffer) => boolean;
  readonly #written = new Map<string, { readonly digest: string; readonly length: number }>();

  constructor(policy: Policy, mayRepeat: (key: Buffer) => boolean) {
    this.#policy = policy;
    this.#mayRepeat = mayRepeat;
  }

  predict(entry: Entry, existing: Existing): Prediction {
    const { key, value } = entry;
    const name = key.toString('latin1');
    const digest = this.#mayRepeat(key) ? hash('sha256', value, 'base64') : null;
    const earlier = this.#written.get(name);
    const outcome =
      earlier === undefined
        ? decideOutcome(entry, existing, this.#policy)
        : decide(entry, earlier.digest === digest ? 'Equal' : 'Different', this.#policy);
    if (digest !== null && isWrite(outcome)) this.#written.set(name, { digest, length: value.length });
    const replaced = earlier ?? existing?.valueBytes ?? null;
    return { entry, outcome, existing, addedBytes: value.length + (replaced === null ? key.length : -replaced.length) };
  }
}
