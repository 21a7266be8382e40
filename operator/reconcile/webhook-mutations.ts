/**
 * Remembers how admission webhooks mutate the objects of one RaftCluster. Reverting a mutation would cause an endless
 * loop, so the operator reports it once and accepts it until the object changes in another way.
 */
import { type ChildWrite, contentOf, type KeptChild, mutatedFields } from '../actions/children.ts';

export class WebhookMutations {
  /** The stored content of each mutated object. */
  readonly #kept = new Map<string, string>();

  /** @returns whether the API server mutated the write in a new way */
  note(child: KeptChild): boolean {
    const { write, stored } = child;
    const object = keyOf(write);
    if (mutatedFields(child).length === 0) {
      this.#kept.delete(object);
      return false;
    }
    const before = this.#kept.get(object);
    const content = contentOf(write, stored);
    this.#kept.set(object, content);
    return before !== content;
  }

  /** Whether the live object equals the stored result of an earlier identical write. */
  isKnown(write: ChildWrite): boolean {
    if (write.verb !== 'PutBack' || write.live === null) return false;
    return this.#kept.get(keyOf(write)) === contentOf(write, write.live);
  }
}

function keyOf({ kind, object }: ChildWrite): string {
  return `${kind.kind}/${object.metadata.name}`;
}
