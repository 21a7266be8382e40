/** Shows when the open key's lease expires. It polls the member, because the lease's owner can renew it at any time. */

import { codeOf } from '../api/call.js';
import { readLease } from '../api/keys-api.js';
import { byId, messageOf, setText } from '../page/dom.js';
import { preciseDuration } from '../text/numbers.js';

const pollIntervalMs = 1000;

export class LeaseCountdown {
  #line = byId('editor-lease');
  #stop = new AbortController();
  /** @type {string | null} */
  #lease = null;

  /** @param {string | null} lease null hides the countdown */
  follow(lease) {
    if (lease === this.#lease) return;
    this.#lease = lease;
    this.#stop.abort();
    this.#stop = new AbortController();
    this.#line.hidden = lease === null;
    if (lease !== null) void this.#poll(lease, this.#stop.signal);
  }

  async #poll(/** @type {string} */ lease, /** @type {AbortSignal} */ signal) {
    const show = (/** @type {string} */ state) => {
      if (!signal.aborted) setText(this.#line, `attached to lease ${lease}${state}`);
    };
    show('');
    while (!signal.aborted) {
      try {
        const { remaining_seconds } = await readLease(lease, signal);
        show(`, which expires in ${preciseDuration(remaining_seconds)} unless it is renewed`);
      } catch (error) {
        const code = codeOf(error);
        if (code === 'lease_not_found') return show(', which has ended');
        show(`, whose expiry is unknown: ${messageOf(error)}`);
        // Each further poll would be another failed login.
        if (code === 'unauthenticated') return;
      }
      await new Promise((resolve) => setTimeout(resolve, pollIntervalMs));
    }
  }
}
