/**
 * Logs refused handshakes, both outgoing and incoming. They recur on every connection attempt, so a line is logged only
 * when the message changes.
 */
import type { RefusedHandshake } from '../../transport/types.ts';
import type { Observer } from '../api/observer.ts';

export class RefusalLog {
  readonly #observer: Observer;
  /** The last message per dialed address. All incoming connections share one entry, because their ports change. */
  readonly #last = new Map<string, string>();

  constructor(observer: Observer) {
    this.#observer = observer;
  }

  refused(address: string, { code, message }: RefusedHandshake, call: 'Ours' | 'Theirs'): void {
    const from = call === 'Ours' ? address : 'callers';
    if (this.#last.get(from) === message) return;
    this.#last.set(from, message);
    this.#observer.log('warn', 'peer_refused', { address, call, code, message });
  }
}
