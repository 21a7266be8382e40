/**
 * Remembers what admission webhooks make of the objects that the operator writes for one RaftCluster. Writing them again
 * would have the webhook do the same again, for ever: so the change is told once, and lived with until somebody changes
 * the object otherwise.
 */
import { type ChildWrite, contentOf, type KeptChild, mutatedFields } from '../actions/children.ts';

export class WebhookMutations {
  /** The content of objects that are not as they were written, by object. */
  readonly #kept = new Map<string, string>();

  /** @returns whether the API server has changed what was written, and not in the same way before */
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

  /** Whether the object is as the API server has kept it when the operator wrote the same. */
  isKnown(write: ChildWrite): boolean {
    if (write.verb !== 'PutBack' || write.live === null) return false;
    return this.#kept.get(keyOf(write)) === contentOf(write, write.live);
  }
}

function keyOf({ kind, object }: ChildWrite): string {
  return `${kind.kind}/${object.metadata.name}`;
}
