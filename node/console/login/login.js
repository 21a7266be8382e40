/** The login form and the logout button, which all tabs share. */
import { endSession, logIn, noQuorumText, session, Unavailable, userName } from '../api/user.js';
import { byId, messageOf, setText } from '../page/dom.js';

const readinessIntervalMs = 1000;

export class LogIn {
  #form = byId('log-in');
  #name = /** @type {HTMLInputElement} */ (byId('user-name'));
  #password = /** @type {HTMLInputElement} */ (byId('password'));
  #note = byId('log-in-note');
  #quorumNote = byId('log-in-quorum');
  #logOut = byId('log-out');
  #isAuthEnabled = false;
  /** Whether the member has refused a request for lack of a login. */
  #isAsked = false;
  /** Whether the member knows no user without a login. A client certificate names one. */
  #isAnonymous = false;
  /** Whether the present tab needs a user with more permissions. */
  #isOffered = false;
  /** Aborts when the next message replaces the present one. */
  #message = new AbortController();

  constructor() {
    this.#form.addEventListener('submit', (event) => {
      event.preventDefault();
      void this.#submit();
    });
    // Reloading discards the credentials and everything that was read with them.
    this.#logOut.addEventListener('click', () => location.reload());
    addEventListener('hashchange', () => {
      this.#isOffered = false;
      this.#draw();
    });
    session.addEventListener('end', () => {
      this.#showMessage(`The member no longer accepts the login of ${this.#name.value}. Log in again.`, 'bad');
      this.#draw();
    });
  }

  /** Call this if a request is unauthenticated, even with a renewed token. */
  ask() {
    this.#isAsked = true;
    endSession();
    this.#draw();
  }

  /** Shows the form on the present tab, also to a user who is logged in or has a client certificate. */
  offer(/** @type {boolean} */ isOffered) {
    this.#isOffered = isOffered;
    this.#draw();
  }

  /** @param {import('../../../client/api/status.ts').ApiStatus | undefined} status of the member that serves the page */
  showStatus(status) {
    if (status?.auth_enabled !== undefined) {
      if (this.#isAuthEnabled && !status.auth_enabled) this.#isAsked = false;
      if (!this.#isAuthEnabled && status.auth_enabled) void this.#checkAnonymity();
      this.#isAuthEnabled = status.auth_enabled;
    }
    setText(this.#quorumNote, status === undefined || status.leader ? '' : noQuorumText);
    this.#draw();
  }

  /** The status is open to everyone, so only a read of keys tells whether the user needs a login. */
  async #checkAnonymity() {
    const url = 'v1/kv?prefix=%00&limit=1&keys_only=true&consistency=serializable';
    const response = await fetch(url, { cache: 'no-store' }).catch(() => null);
    this.#isAnonymous = !response?.ok && response?.status !== 403;
    this.#draw();
  }

  #draw() {
    const name = userName();
    const isNeeded = name === null && (this.#isAsked || (this.#isAuthEnabled && this.#isAnonymous));
    this.#form.hidden = !(isNeeded || (this.#isAuthEnabled && this.#isOffered));
    this.#logOut.hidden = name === null;
    setText(this.#logOut, `log out ${name ?? ''}`);
  }

  async #submit() {
    this.#showMessage('logging in …', 'note');
    try {
      await logIn(this.#name.value, this.#password.value);
      this.#showMessage('', '');
    } catch (error) {
      this.#showMessage(messageOf(error), 'bad');
      if (error instanceof Unavailable) void this.#withdrawWhenReady(this.#message.signal);
    }
    this.#password.value = '';
    this.#draw();
  }

  /** Polls the readiness, because the member may deny its status to a user who is not logged in. */
  async #withdrawWhenReady(/** @type {AbortSignal} */ signal) {
    while (!signal.aborted) {
      await new Promise((resolve) => setTimeout(resolve, readinessIntervalMs));
      const response = await fetch('readyz', { cache: 'no-store', signal }).catch(() => null);
      if (response?.ok && !signal.aborted) this.#showMessage('The member is available again. Log in.', 'note');
    }
  }

  /** @param {string} text @param {string} kind */
  #showMessage(text, kind) {
    this.#message.abort();
    this.#message = new AbortController();
    setText(this.#note, text);
    this.#note.className = kind;
  }
}
