/** A key's change history with user and time: newest first, paginated, where each value can be compared and restored. */

import { readHistory } from '../api/keys-api.js';
import { mayWriteKey } from '../api/permissions.js';
import { clockOf } from '../keys/revision-times.js';
import { button, byId, element, messageOf, setText } from '../page/dom.js';
import { fromBase64, previewOf } from '../text/bytes-text.js';
import { diffLines } from '../text/diff.js';
import { layOut } from '../text/json-layout.js';
import { bytes as sizeText } from '../text/numbers.js';
import { decode, exactText, markOuterWhitespace, outerWhitespace } from '../text/visible-text.js';

/** @typedef {import('../api/keys-api.js').Value} Value */
/** @typedef {import('../../../client/api/keys.ts').ApiKeyChange} Change */

const changesAtOnce = 10;
const previewBytes = 300;

export class History {
  #details = /** @type {HTMLDetailsElement} */ (byId('history'));
  #rows = byId('history-rows');
  #note = byId('history-note');
  #older = byId('history-older');
  #difference = byId('difference');
  #putBack;
  /** @type {import('../text/key-text.js').KeyName | null} */
  #item = null;
  /** The current value. @type {Value | null} */
  #present = null;
  /** The values to compare, in the order of selection. @type {Map<HTMLInputElement, Value>} */
  #selected = new Map();
  /** @type {string | undefined} */
  #cursor;

  constructor(/** @type {(old: Value) => void} */ putBack) {
    this.#putBack = putBack;
    this.#details.addEventListener('toggle', () => {
      if (this.#details.open && this.#rows.childElementCount === 0) void this.#read();
    });
    this.#older.addEventListener('click', () => void this.#read());
  }

  /** @param {import('../text/key-text.js').KeyName | null} item @param {Value | null} present its current value */
  of(item, present) {
    this.#item = item;
    this.#present = present;
    this.#selected.clear();
    this.#difference.hidden = true;
    this.#cursor = undefined;
    this.#details.open = false;
    this.#details.hidden = item === null;
    this.#rows.replaceChildren();
    setText(this.#note, '');
  }

  expand() {
    this.#details.open = true;
  }

  async #read() {
    const item = this.#item;
    if (item === null) return;
    this.#older.hidden = true;
    try {
      const { changes, cursor } = await readHistory(item, changesAtOnce, this.#cursor);
      if (item !== this.#item) return;
      this.#rows.append(...changes.map((change) => this.#row(change, mayWriteKey(item))));
      this.#cursor = cursor;
      this.#older.hidden = cursor === undefined;
      if (cursor === undefined) setText(this.#note, beginningOf(changes.at(-1)));
    } catch (error) {
      if (item === this.#item) setText(this.#note, messageOf(error));
    }
  }

  #row(/** @type {Change} */ change, /** @type {boolean} */ mayRestore) {
    const { type, item } = change;
    const old = valueIn(item);
    const what = type === 'put' ? sizeText(old.bytes.length) : 'deleted';
    const facts = [`revision ${old.revision}`, what, ...authorship(change)].join(', ');
    const note = element('div', { class: 'note' }, facts);
    if (type === 'delete') return element('li', {}, note);
    const value = element('code', {}, previewOf(old.bytes, previewBytes));
    const box = /** @type {HTMLInputElement} */ (element('input', { type: 'checkbox' }));
    box.addEventListener('change', () => this.#select(box, old));
    const actions = element('div', { class: 'actions' }, element('label', {}, box, ' compare'));
    if (old.bytes.length > previewBytes) {
      const expand = button('whole value', () => {
        setText(value, markOuterWhitespace(exactText(old.bytes)));
        expand.remove();
      });
      actions.append(expand);
    }
    if (old.revision !== this.#present?.revision)
      actions.append(button('restore', () => this.#putBack(old), mayRestore ? {} : { disabled: '' }));
    return element('li', {}, note, value, actions);
  }

  /** Compares the last two selected values, or the only selected value with the current one. */
  #select(/** @type {HTMLInputElement} */ box, /** @type {Value} */ value) {
    if (box.checked) this.#selected.set(box, value);
    for (const one of [...this.#selected.keys()].filter(({ checked }) => checked).slice(0, -2)) one.checked = false;
    for (const one of this.#selected.keys()) if (!one.checked) this.#selected.delete(one);
    const [first, second = this.#present] = this.#selected.values();
    this.#difference.hidden = first === undefined || second === null || first.revision === second.revision;
    if (first === undefined || second === null) return;
    this.#difference.replaceChildren(...drawDifference(first, second));
    this.#difference.scrollIntoView({ block: 'nearest' });
  }
}

function drawDifference(/** @type {Value} */ one, /** @type {Value} */ other) {
  const [older, newer] = one.revision < other.revision ? [one, other] : [other, one];
  const [before, after] = [exactText(older.bytes), exactText(newer.bytes)];
  // Single-line JSON is compared property by property, unless that would hide a difference in layout.
  const laidOut = (/** @type {Value} */ { bytes }) => exactText(layOut(decode(bytes) ?? '')?.text ?? bytes);
  const [laidOutBefore, laidOutAfter] = [laidOut(older), laidOut(newer)];
  const lines = laidOutBefore === laidOutAfter ? diffValues(before, after) : diffValues(laidOutBefore, laidOutAfter);
  const title = `revision ${older.revision} → ${newer.revision}${before === after ? ': no difference' : ''}`;
  const drawn = element('pre');
  for (const line of lines) drawn.append(element({ '-': 'del', '+': 'ins' }[line[0] ?? ''] ?? 'div', {}, line));
  return [element('div', { class: 'note' }, title), drawn];
}

/** Marks the outer whitespace only if it differs. Otherwise, appending a line would also change the previous one. */
function diffValues(/** @type {string} */ before, /** @type {string} */ after) {
  const [old, now] = [outerWhitespace(before), outerWhitespace(after)];
  if (old.leading === now.leading && old.trailing === now.trailing) return diffLines(before, after);
  return diffLines(markOuterWhitespace(before), markOuterWhitespace(after));
}

/** @returns {Value} */
function valueIn(/** @type {Change['item']} */ { value, value_base64, mod_revision, version, lease }) {
  const bytes = value_base64 === undefined ? new TextEncoder().encode(value) : fromBase64(value_base64);
  return { bytes, revision: mod_revision, version, lease: lease ?? null };
}

/** Describes the time and author of a change, if known. */
function authorship(/** @type {Change} */ { time, before, user, lease_ended }) {
  const phrases = [];
  if (time !== undefined) phrases.push(clockOf(new Date(time)));
  if (before !== undefined) phrases.push(`before ${clockOf(new Date(before))}`);
  if (user !== undefined) phrases.push(`by ${user}`);
  if (lease_ended) phrases.push('because its lease ended');
  return phrases;
}

function beginningOf(/** @type {Change | undefined} */ oldest) {
  if (oldest === undefined) return 'The key never existed, or its history has been compacted.';
  const isCreation = oldest.type === 'put' && oldest.item.version === 1;
  return isCreation ? `created at revision ${oldest.item.mod_revision}` : 'Earlier history has been compacted.';
}
