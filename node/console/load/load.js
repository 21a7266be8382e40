/** The load tab: this member's limits, its busiest clients and prefixes, its running requests and its lagging watches. */

import { call, codeOf } from '../api/call.js';
import { session } from '../api/user.js';
import { askInDialog } from '../page/confirmation.js';
import { button, byId, messageOf, setText } from '../page/dom.js';
import { loadHash } from '../page/location.js';
import { redraw } from '../page/redraw.js';
import { bytes, count } from '../text/numbers.js';
import { loadTables } from './load-tables.js';

const retryMs = 1000;

export class Load {
  #note = byId('load-note');
  #outcome = byId('load-outcome');
  #tables = byId('load-tables');
  #form = byId('admin-log-in');
  #logOut = byId('admin-log-out');
  #isPaused = /** @type {HTMLInputElement} */ (byId('load-paused'));
  /** @type {Record<string, string>} */
  #headers = {};
  #left = new AbortController();
  #offerLogin;

  /** @param {(isOffered: boolean) => void} offerLogin */
  constructor(offerLogin) {
    this.#offerLogin = offerLogin;
    this.#form.addEventListener('submit', (event) => {
      event.preventDefault();
      const input = /** @type {HTMLInputElement} */ (byId('admin-token'));
      this.#headers = { authorization: `Bearer ${input.value.trim()}` };
      // A header cannot carry other characters.
      const isSendable = /^[ -~]+$/.test(input.value.trim());
      input.value = '';
      if (isSendable) this.#startOver(this.#headers);
      else this.#askForCredentials();
    });
    this.#logOut.addEventListener('click', () => this.#startOver({}));
    this.#isPaused.addEventListener('change', () => this.readAgain());
    session.addEventListener('start', () => this.#startOver(this.#headers));
    session.addEventListener('end', () => this.#startOver({}));
    addEventListener('hashchange', () => this.readAgain());
    document.addEventListener('visibilitychange', () => this.readAgain());
    this.readAgain();
  }

  /** @param {import('../cluster/members.js').ClusterView} view */
  nameMember({ members }) {
    setText(byId('load-title'), `Load of ${members.find(({ is_self }) => is_self)?.name ?? 'this member'}`);
  }

  /** Discards everything that the previous credentials have caused. @param {Record<string, string>} headers */
  #startOver(headers) {
    this.#headers = headers;
    this.#logOut.hidden = true;
    redraw(this.#tables, []);
    setText(this.#note, 'measuring …');
    setText(this.#outcome, '');
    this.readAgain();
  }

  /** Call this if the user's access may have changed. */
  readAgain() {
    this.#left.abort();
    if (location.hash !== loadHash || document.hidden) return;
    this.#left = new AbortController();
    void this.#follow(this.#left.signal);
  }

  async #follow(/** @type {AbortSignal} */ signal) {
    // A pause keeps a measurement on screen, so it needs one first.
    while (!signal.aborted && !(this.#isPaused.checked && this.#tables.hasChildNodes())) {
      try {
        // The member responds when its measurement ends, which paces this loop.
        this.#show(await (await call('v1/top', { headers: this.#headers, signal })).json());
      } catch (error) {
        if (signal.aborted) return;
        redraw(this.#tables, []);
        if (codeOf(error) === 'unauthenticated' || codeOf(error) === 'permission_denied') {
          return this.#askForCredentials();
        }
        setText(this.#note, messageOf(error));
        await new Promise((resolve) => setTimeout(resolve, retryMs));
      }
    }
  }

  #askForCredentials() {
    const problem = 'authorization' in this.#headers ? 'the admin token was rejected' : 'for administrators only';
    setText(
      this.#note,
      `${problem}: enter the admin token or, if authentication is enabled, log in with the root role`,
    );
    this.#headers = {};
    this.#form.hidden = false;
    this.#logOut.hidden = true;
    this.#offerLogin(true);
  }

  #show(/** @type {import('../../../client/api/load.ts').ApiTop} */ top) {
    this.#form.hidden = true;
    this.#offerLogin(false);
    this.#logOut.hidden = !('authorization' in this.#headers);
    const memory = `${bytes(top.memory_bytes)} of ${bytes(top.memory_budget_bytes)}`;
    setText(this.#note, `connections to this member: ${count(top.connections)} · memory budget: ${memory}`);
    redraw(
      this.#tables,
      loadTables(top, (address) => this.#disconnectButton(address)),
    );
  }

  #disconnectButton(/** @type {string} */ address) {
    const label = `disconnect ${address}`;
    return button('disconnect', () => void this.#disconnect(address), { 'aria-label': label, 'data-key': label });
  }

  async #disconnect(/** @type {string} */ address) {
    if (!(await askInDialog(`Disconnect ${address}? Its running requests will fail.`))) return;
    const url = `v1/top?${new URLSearchParams({ client: address })}`;
    const outcome = await call(url, { method: 'DELETE', headers: this.#headers })
      .then((response) => response.json())
      .then(({ disconnected }) => `${address} ${disconnected > 0 ? 'was disconnected' : 'has no connection to close'}`)
      .catch(messageOf);
    setText(this.#outcome, outcome);
  }
}
