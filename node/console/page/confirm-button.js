/** Buttons that ask for confirmation in their own label, and act on the second press. */
import { setText } from './dom.js';

/** Keeps a double-click or a held Enter key from confirming the question that it has just raised. */
export function ignoreRepeats(/** @type {HTMLElement} */ button) {
  button.addEventListener('keydown', (event) => {
    if (event.repeat && event.key === 'Enter') event.preventDefault();
  });
  button.addEventListener('click', (event) => {
    if (event.detail < 2) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  });
}

/** Shows a confirmation prompt on the button. Returns true if the prompt was already shown. */
export function isAskedTwice(/** @type {Element} */ button, /** @type {string} */ question) {
  const isAsked = button.textContent === question;
  setText(button, question);
  return isAsked;
}
