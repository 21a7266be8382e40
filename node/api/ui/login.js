/** The form for name and password, which is there while the cluster wants a user, and the button that logs out. */
import { byId, messageOf, setText } from './dom.js';
import { logIn } from './user.js';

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
    // The page knows its user as long as it lives, and shows keys that are the user's: another page knows and shows nothing.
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
