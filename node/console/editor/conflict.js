/** The editor's panel that shows a conflict, and lets the user resolve it. */
import { isLockKey } from '../keys/locks.js';
import { ignoreRepeats } from '../page/confirm-button.js';
import { byId, setText } from '../page/dom.js';
import { drawDifference } from './difference.js';

/** @typedef {import('./change.js').Conflict} Conflict */

/** A click within this distance of the previous one is a repeat. */
const repeatPixels = 12;

export class ConflictPanel {
  overrideButton = byId('conflict-override');
  abandonButton = byId('conflict-abandon');
  #panel = byId('conflict');
  #difference = byId('conflict-value');
  /** The last click outside the panel. @type {MouseEvent | null} */
  #lastClick = null;

  constructor() {
    for (const button of [this.overrideButton, this.abandonButton]) ignoreRepeats(button);
    addEventListener('click', (event) => this.#ignoreUnaimed(event), { capture: true });
  }

  /**
   * The panel can appear under the pointer, where a repeated click would resolve a conflict unseen.
   * @param {MouseEvent} event
   */
  #ignoreUnaimed(event) {
    const last = this.#lastClick;
    if (event.detail === 0) return;
    if (!this.#panel.contains(/** @type {Node} */ (event.target))) this.#lastClick = event;
    else if (last !== null && Math.hypot(event.x - last.x, event.y - last.y) < repeatPixels) event.stopPropagation();
  }

  /** @param {Conflict | null} conflict null hides the panel */
  draw(conflict) {
    this.#panel.hidden = conflict === null;
    if (conflict === null) return this.#difference.replaceChildren();
    const label = overrideLabelOf(conflict);
    setText(byId('conflict-title'), titleOf(conflict));
    setText(this.overrideButton, label ?? '');
    this.overrideButton.hidden = label === null;
    setText(this.abandonButton, conflict.base.value === null ? 'cancel' : 'keep the stored value');
    this.#difference.replaceChildren(...differenceOf(conflict));
  }

  /** @param {boolean} takesFocus no button gets the focus, so that a repeated Enter presses nothing */
  reveal(takesFocus) {
    if (takesFocus) this.#panel.focus({ preventScroll: true });
    this.#panel.scrollIntoView({ block: 'center' });
  }
}

/** Why the change was not applied, as a phrase. @param {Conflict} conflict */
export function causeOf({ change, base, endedLease }) {
  if (endedLease !== null) return `lease ${endedLease} has ended`;
  if (base.value === null) return 'the key has been deleted';
  return change.base.value === null ? 'a key with this name exists' : 'the key has changed';
}

/** @param {Conflict} conflict */
function titleOf({ base, endedLease }) {
  if (base.value !== null) return `The key has a value from revision ${base.value.revision}.`;
  return `This key no longer exists${endedLease === null ? '' : `, and its lease ${endedLease} has ended`}.`;
}

/** @param {Conflict} conflict @returns {string | null} null if the change cannot be repeated */
function overrideLabelOf({ change, base, endedLease }) {
  if (change.kind === 'delete') return base.value === null ? null : 'delete anyway';
  // A permanent key would block its lock forever.
  if (endedLease !== null) return isLockKey(change.key, endedLease) ? null : 'create as a permanent key';
  const verb = base.value === null ? 'create' : 'overwrite';
  if (change.kind === 'restore') return `${verb} with revision ${change.revision}`;
  return `${verb} with my value${change.newName !== null && base.value !== null ? ' and rename' : ''}`;
}

/** @param {Conflict} conflict */
function differenceOf({ change, base: { value } }) {
  if (value === null) return [];
  if (change.kind === 'delete')
    return drawDifference(
      'the value that you saw (-) → stored (+)',
      change.base.value?.bytes ?? value.bytes,
      value.bytes,
    );
  const meant = change.kind === 'restore' ? `revision ${change.revision}` : 'my value';
  return drawDifference(`stored (-) → ${meant} (+)`, value.bytes, change.bytes);
}
