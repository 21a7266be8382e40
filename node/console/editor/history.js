/** A key's change history with user and time: newest first, paginated, where each value can be compared and restored. */

import { hasExactTime, noLaterThan } from '../api/change-times.js';
import { readHistory } from '../api/keys-api.js';
import { mayWriteKey } from '../api/permissions.js';
import { offer } from '../page/aim.js';
import { button, byId, element, messageOf, setText } from '../page/dom.js';
import { previewOf } from '../text/bytes-text.js';
import { clockOf, bytes as sizeText } from '../text/numbers.js';
import { exactText, markOuterWhitespace } from '../text/visible-text.js';
import { Difference } from './difference.js';

/** @typedef {import('../api/keys-api.js').Value} Value */
/** @typedef {import('../../../client/api/keys.ts').ApiKeyChange} Change */

const changesAtOnce = 10;
const previewBytes = 300;

export class History {
  #details = /** @type {HTMLDetailsElement} */ (byId('history'));
  #rows = byId('history-rows');
  #note = byId('history-note');
  #older = byId('history-older');
  /** Sits in the row that was selected last, so that the row stays in view. */
  #comparison = byId('comparison');
  #actions = byId('comparison-actions');
  #difference = new Difference(byId('difference'), () => {
    this.#actions.style.visibility = '';
    this.#comparison.parentElement?.scrollIntoView({ block: 'nearest' });
  });
  #listener;
  /** @type {import('../text/key-text.js').KeyName | null} */
  #item = null;
  /** The current value, according to the history's first page. @type {Value | null} */
  #present = null;
  /** The values to compare, in the order of selection. @type {Map<HTMLInputElement, Value>} */
  #selected = new Map();
  /** @type {string | undefined} */
  #cursor;
  /** The change in the last row. @type {Change | null} */
  #oldest = null;
  /** The read that may still add rows. @type {object | null} */
  #reading = null;

  /** @param {{ restore: (old: Value) => void, newest: (value: Value | null) => void }} listener */
  constructor(listener) {
    this.#listener = listener;
    this.#details.addEventListener('toggle', () => {
      this.#clear();
      if (this.#details.open) void this.#read();
    });
    this.#older.addEventListener('click', () => void this.#read());
  }

  /** @param {import('../text/key-text.js').KeyName | null} item */
  of(item) {
    this.#item = item;
    this.#details.open = false;
    this.#details.hidden = item === null;
    this.#clear();
  }

  expand() {
    this.#details.open = true;
  }

  #clear() {
    this.#reading = null;
    this.#present = null;
    this.#cursor = undefined;
    this.#oldest = null;
    this.#selected.clear();
    this.#comparison.hidden = true;
    this.#rows.before(this.#comparison);
    this.#difference.clear();
    this.#older.hidden = true;
    for (const part of [this.#rows, this.#note]) part.replaceChildren();
  }

  async #read() {
    const item = this.#item;
    if (item === null) return;
    const reading = {};
    this.#reading = reading;
    this.#older.hidden = true;
    setText(this.#note, 'loading …');
    try {
      const { changes, cursor } = await readHistory(item, changesAtOnce, this.#cursor);
      if (reading !== this.#reading) return;
      if (this.#cursor === undefined) {
        this.#present = changes[0]?.type === 'put' ? valueIn(changes[0].item) : null;
        this.#listener.newest(this.#present);
      }
      for (const change of changes) {
        this.#oldest = noLaterThan(change, this.#oldest);
        this.#rows.append(this.#row(this.#oldest));
      }
      this.#cursor = cursor;
      setText(this.#note, cursor === undefined ? beginningOf(changes.at(-1)) : '');
    } catch (error) {
      if (reading !== this.#reading) return;
      setText(this.#note, messageOf(error));
    }
    this.#older.hidden = this.#cursor === undefined;
  }

  #row(/** @type {Change} */ change) {
    const { type, item } = change;
    const old = valueIn(item);
    const what = type === 'put' ? sizeText(old.bytes.length) : 'deleted';
    const lease = old.lease === null ? [] : [`lease ${old.lease}`];
    const facts = [`revision ${old.revision}`, what, ...lease, ...authorship(change)].join(', ');
    const note = element('div', { class: 'note' }, facts);
    if (type === 'delete') return element('li', {}, note);
    const value = element('code', {}, previewOf(old.bytes, previewBytes));
    const box = /** @type {HTMLInputElement} */ (element('input', { type: 'checkbox' }));
    box.addEventListener('change', () => {
      const { top } = box.getBoundingClientRect();
      this.#select(box, old);
      // The previous comparison may have been above this row.
      box.closest('dialog')?.scrollBy(0, box.getBoundingClientRect().top - top);
    });
    const actions = element('div', { class: 'actions' }, element('label', {}, box, ' compare'));
    if (old.bytes.length > previewBytes) {
      const expand = button('whole value', () => {
        setText(value, markOuterWhitespace(exactText(old.bytes)));
        expand.remove();
      });
      actions.append(expand);
    }
    actions.append(...this.#restoreButton(old, 'restore'));
    return element('li', {}, note, value, actions);
  }

  /** The current value has none. */
  #restoreButton(/** @type {Value} */ old, /** @type {string} */ label) {
    if (this.#item === null || old.revision === this.#present?.revision) return [];
    return [offer(button(label, () => this.#listener.restore(old), mayWriteKey(this.#item) ? {} : { disabled: '' }))];
  }

  /** Compares the last two selected values, or the only selected value with the current one. */
  #select(/** @type {HTMLInputElement} */ box, /** @type {Value} */ value) {
    if (box.checked) this.#selected.set(box, value);
    for (const one of [...this.#selected.keys()].filter(({ checked }) => checked).slice(0, -2)) one.checked = false;
    for (const one of this.#selected.keys()) if (!one.checked) this.#selected.delete(one);
    const [first, second = this.#present] = this.#selected.values();
    this.#difference.clear();
    this.#comparison.hidden = first === undefined || second === null || first.revision === second.revision;
    if (first === undefined || second === null) return;
    const [older, newer] = first.revision < second.revision ? [first, second] : [second, first];
    [...this.#selected.keys()].at(-1)?.closest('li')?.append(this.#comparison);
    this.#actions.style.visibility = 'hidden';
    this.#actions.replaceChildren(
      ...[older, newer].flatMap((one) => this.#restoreButton(one, `restore revision ${one.revision}`)),
    );
    const title = `revision ${older.revision} → ${newer.revision}`;
    this.#difference.show({ title, older: older.bytes, newer: newer.bytes });
  }
}

/** @returns {Value} */
function valueIn(/** @type {Change['item']} */ { value, value_base64, mod_revision, lease }) {
  const bytes = value_base64 === undefined ? new TextEncoder().encode(value) : Uint8Array.fromBase64(value_base64);
  return { bytes, revision: mod_revision, lease: lease ?? null };
}

/** Describes the time and author of a change, if known. */
function authorship(/** @type {Change} */ change) {
  const { time, before, user, lease_ended } = change;
  const phrases = [];
  if (time !== undefined) phrases.push(`${hasExactTime(change) ? '' : 'about '}${clockOf(new Date(time))}`);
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
