/** Asks for confirmation. Neither a held key nor a double-click answers the question that it has just raised. */
import { setText } from './dom.js';

/** Pending while Enter is held down. @type {PromiseWithResolvers<void> | null} */
let enterRelease = null;

/** Call this once, at startup. */
export function ignoreKeyRepeats() {
  const filter = (/** @type {KeyboardEvent} */ event) => {
    if (event.key === 'Enter') enterRelease ??= Promise.withResolvers();
    const isTyping = event.target instanceof HTMLTextAreaElement && !event.ctrlKey && !event.metaKey;
    if (!event.repeat || !(event.key === 'Escape' || (event.key === 'Enter' && !isTyping))) return;
    event.preventDefault();
    event.stopPropagation();
  };
  const release = () => {
    enterRelease?.resolve();
    enterRelease = null;
  };
  addEventListener('keydown', filter, { capture: true });
  for (const type of ['keyup', 'blur']) addEventListener(type, release);
}

export function ignoreDoubleClicks(/** @type {HTMLElement} */ button) {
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

/** Asks in the browser's own dialog. The page cannot filter its keys, so it opens only after Enter is released. */
export async function askInDialog(/** @type {string} */ question) {
  await enterRelease?.promise;
  return confirm(question);
}
