/** A key's change history with user and time: newest first, paginated, with a restore button for each value. */
import { fromBase64, readBytes } from './bytes-text.js';
import { byId, element, messageOf, setText } from './dom.js';
import { readHistory } from './keys-api.js';
import { clockOf } from './revision-times.js';
import { bytes as sizeText } from './text.js';

/** @typedef {import('./keys-api.js').Value} Value */
/** @typedef {import('../../../client/types.ts').ApiKeyChange} Change */

const changesAtOnce = 10;
const previewBytes = 300;

export class History {
  #details = /** @type {HTMLDetailsElement} */ (byId('history'));
  #rows = byId('history-rows');
  #note = byId('history-note');
  #older = byId('history-older');
  #putBack;
  /** @type {import('./key-text.js').KeyName | null} */
  #item = null;
  /** The revision of the current value. */
  #present = 0;
  /** @type {string | undefined} */
  #cursor;

  constructor(/** @type {(old: Value) => void} */ putBack) {
    this.#putBack = putBack;
    this.#details.addEventListener('toggle', () => {
      if (this.#details.open && this.#rows.childElementCount === 0) void this.#read();
    });
    this.#older.addEventListener('click', () => void this.#read());
  }

  /** @param {import('./key-text.js').KeyName | null} item @param {Value | null} present its current value */
  of(item, present) {
    this.#item = item;
    this.#present = present?.revision ?? 0;
    this.#cursor = undefined;
    this.#details.open = false;
    this.#details.hidden = item === null || present === null;
    this.#rows.replaceChildren();
    setText(this.#note, '');
  }

  async #read() {
    const item = this.#item;
    if (item === null) return;
    this.#older.hidden = true;
    try {
      const { changes, cursor } = await readHistory(item, changesAtOnce, this.#cursor);
      if (item !== this.#item) return;
      this.#rows.append(...changes.map((change) => this.#row(change)));
      this.#cursor = cursor;
      this.#older.hidden = cursor === undefined;
      if (cursor === undefined) setText(this.#note, beginningOf(changes.at(-1)));
    } catch (error) {
      if (item === this.#item) setText(this.#note, messageOf(error));
    }
  }

  #row(/** @type {Change} */ change) {
    const { type, item } = change;
    const old = valueIn(item);
    const what = type === 'put' ? sizeText(old.bytes.length) : 'deleted';
    const facts = [`revision ${old.revision}`, what, ...authorship(change)].join(', ');
    const note = element('div', { class: 'note' }, facts);
    if (type === 'delete') return element('li', {}, note);
    const { text } = readBytes(old.bytes.subarray(0, previewBytes));
    const value = element('code', {}, old.bytes.length > previewBytes ? `${text}…` : text);
    if (old.revision === this.#present) return element('li', {}, note, value);
    const button = element('button', { type: 'button' }, 'restore');
    button.addEventListener('click', () => this.#putBack(old));
    return element('li', {}, note, value, button);
  }
}

/** @returns {Value} */
function valueIn(/** @type {Change['item']} */ { value, value_base64, mod_revision, version, lease }) {
  const bytes = value_base64 === undefined ? new TextEncoder().encode(value) : fromBase64(value_base64);
  return { bytes, revision: mod_revision, version, lease: lease ?? null };
}

/** Describes the time and author of a change, if known. */
function authorship(/** @type {Change} */ { time, before, user, lease_ended }) {
  const words = [];
  if (time !== undefined) words.push(clockOf(new Date(time)));
  if (before !== undefined) words.push(`before ${clockOf(new Date(before))}`);
  if (user !== undefined) words.push(`by ${user}`);
  if (lease_ended) words.push('because its lease ended');
  return words;
}

function beginningOf(/** @type {Change | undefined} */ oldest) {
  const isCreation = oldest?.type === 'put' && oldest.item.version === 1;
  return isCreation ? `created at revision ${oldest.item.mod_revision}` : 'Earlier history has been compacted.';
}
