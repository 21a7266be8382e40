/** The login form, shown when authentication is required, and the logout button. */

import { logIn } from '../api/user.js';
import { byId, messageOf, setText } from '../page/dom.js';

export class LogIn {
  #form = byId('log-in');
  #name = /** @type {HTMLInputElement} */ (byId('user-name'));
  #password = /** @type {HTMLInputElement} */ (byId('password'));
  #note = byId('log-in-note');
  #logOut = byId('log-out');
  #done;

  constructor(/** @type {() => void} */ done) {
    this.#done = done;
    this.#form.addEventListener('submit', (event) => {
      event.preventDefault();
      void this.#submit();
    });
    // Reloading discards both the credentials and the displayed keys.
    this.#logOut.addEventListener('click', () => location.reload());
  }

  ask() {
    this.#form.hidden = false;
    this.#logOut.hidden = true;
  }

  async #submit() {
    try {
      await logIn(this.#name.value, this.#password.value);
      this.#password.value = '';
      setText(this.#note, '');
      setText(this.#logOut, `log out ${this.#name.value}`);
      this.#form.hidden = true;
      this.#logOut.hidden = false;
      this.#done();
    } catch (error) {
      setText(this.#note, messageOf(error));
    }
  }
}
