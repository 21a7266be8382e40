/** Asks for confirmation. A held key never answers the question that it has just raised. `aim.js` filters clicks. */
import { isolateRuns } from '../text/direction.js';
import { setText } from './dom.js';

/** Pending while Enter is held down. @type {PromiseWithResolvers<void> | null} */
let enterRelease = null;
/** The button that was last turned into a question. @type {{ button: Element, label: string, question: string } | null} */
let asked = null;

/** Call this once, at startup. */
export function ignoreKeyRepeats() {
  /** Where the held key went down. @type {EventTarget | null} */
  let origin = null;
  const filter = (/** @type {KeyboardEvent} */ event) => {
    if (event.key === 'Enter') enterRelease ??= Promise.withResolvers();
    if (!event.repeat) origin = event.target;
    const isTyping =
      event.target === origin && origin instanceof HTMLTextAreaElement && !event.ctrlKey && !event.metaKey;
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

/** Shows a question on the button, and withdraws that of any other. Returns true if the question was already shown. */
export function isAskedTwice(/** @type {Element} */ button, /** @type {string} */ question) {
  if (button.textContent === question) return true;
  if (asked !== null && asked.button.textContent === asked.question) setText(asked.button, asked.label);
  asked = { button, label: button.textContent, question };
  setText(button, question);
  return false;
}

/** Asks in the browser's own dialog. The page cannot filter its keys, so it opens only after Enter is released. */
export async function askInDialog(/** @type {string} */ question) {
  await enterRelease?.promise;
  return confirm(isolateRuns(question));
}
