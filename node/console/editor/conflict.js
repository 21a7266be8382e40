/** The editor's panel that shows a state that the user has not seen, and lets the user decide about it. */
import { offer } from '../page/aim.js';
import { byId, element, setClass, setText } from '../page/dom.js';
import { keyText } from '../text/key-text.js';
import { count, keysText } from '../text/numbers.js';
import { choicesOf, comparisonOf, questionOf, stateOf } from './choices.js';
import { Difference } from './difference.js';

/** @typedef {import('./change.js').Conflict} Conflict */
/** @typedef {import('./change.js').Base} Base */

const mostListedKeys = 1000;

export class ConflictPanel {
  #panel = byId('conflict');
  #choiceButtons = [byId('conflict-override'), byId('conflict-alternative')];
  #abandon = byId('conflict-abandon');
  #difference = new Difference(byId('conflict-value'), () => this.#setShown(true));
  /** @type {Conflict | null} */
  #conflict = null;
  #isShown = false;

  /**
   * @param {object} listener
   * @param {(change: import('./change.js').Change, button: Element, label: string) => void} listener.choose gets the
   *   change with the chosen base
   * @param {(conflict: Conflict, button: Element) => void} listener.abandon
   */
  constructor(listener) {
    for (const [at, button] of this.#choiceButtons.entries()) {
      button.addEventListener('click', () => {
        const conflict = this.#conflict;
        const choice = conflict && choicesOf(conflict)[at];
        if (choice)
          listener.choose({ ...conflict.change, base: { ...choice.base, isReviewed: true } }, button, choice.label);
      });
    }
    this.#abandon.addEventListener('click', () => {
      if (this.#conflict !== null) listener.abandon(this.#conflict, this.#abandon);
    });
  }

  /** @param {Conflict | null} conflict null hides the panel @param {Uint8Array | null} origin see `comparisonOf` */
  draw(conflict, origin) {
    const isNew = conflict?.base !== this.#conflict?.base;
    this.#conflict = conflict;
    this.#panel.hidden = conflict === null;
    if (isNew) {
      this.#difference.clear();
      this.#setShown(false);
      byId('conflict-keys').replaceChildren(...(conflict === null ? [] : drawRevocation(conflict.base)));
    }
    if (conflict === null) return;
    const choices = choicesOf(conflict);
    setText(byId('conflict-title'), stateOf(conflict));
    setClass(byId('conflict-title'), questionOf(conflict) === null ? 'bad' : '');
    for (const [at, button] of this.#choiceButtons.entries()) {
      setText(button, choices[at]?.label ?? '');
      button.hidden = at >= choices.length;
    }
    const hasValueToKeep = conflict.base.value !== null && conflict.base.leaseKeys === undefined;
    setText(this.#abandon, hasValueToKeep ? 'keep the stored value' : 'cancel');
    const comparison = comparisonOf(conflict, origin);
    if (comparison === null) this.#setShown(true);
    else this.#difference.show(comparison);
  }

  /** No button gets the focus, so that a second Enter presses nothing. */
  focus() {
    this.#panel.focus({ preventScroll: true });
  }

  /** The user can choose only after the whole state is on screen. @param {boolean} isShown */
  #setShown(isShown) {
    if (isShown && !this.#isShown) this.#panel.scrollIntoView({ block: 'center' });
    this.#isShown = isShown;
    for (const button of this.#choiceButtons) button.toggleAttribute('disabled', !isShown);
    for (const button of [...this.#choiceButtons, this.#abandon]) offer(button, isShown && this.#conflict?.base);
  }
}

/** @param {Base} base */
function drawRevocation({ lease, leaseKeys }) {
  if (leaseKeys === undefined) return [];
  const names = leaseKeys.slice(0, mostListedKeys).map((key) => keyText(key));
  if (leaseKeys.length > names.length) names.push(`… and ${count(leaseKeys.length - names.length)} more`);
  const effect = `Its owner loses every lock, queue position and registration on it. There is no Undo.`;
  return [
    element('p', {}, `A release revokes lease ${lease}, which deletes ${keysText(leaseKeys.length)}. ${effect}`),
    element('pre', {}, names.join('\n')),
  ];
}
