/** The key list, with directories, search, pagination and live updates. */

import {
  isReadOnlyUser,
  mayWrite,
  permissions,
  rangeOfPrefix,
  readableRanges,
  refreshPermissions,
} from '../api/permissions.js';
import { session } from '../api/user.js';
import { Editor } from '../editor/editor.js';
import { byId, keepStoredOrder, messageOf, setText } from '../page/dom.js';
import { hashOf, isKeysTab, placeOf } from '../page/location.js';
import { redraw } from '../page/redraw.js';
import { describeWhitespace } from '../text/bytes-text.js';
import { keyText } from '../text/key-text.js';
import { count, keysText } from '../text/numbers.js';
import { disambiguate } from '../text/visible-text.js';
import { drawBreadcrumbs } from './breadcrumbs.js';
import { deleteFolder } from './delete-folder.js';
import { drawGrants } from './grants.js';
import { drawFolder, drawKey } from './key-row.js';
import { followPage } from './live-page.js';
import { ScrollPositions } from './scroll-positions.js';

/** @typedef {import('./lock-states.js').LabeledRow} LabeledRow */

export class KeyList {
  #rows = byId('key-rows');
  #note = byId('keys-note');
  #prefix = /** @type {HTMLInputElement} */ (byId('prefix'));
  #part = /** @type {HTMLInputElement} */ (byId('part'));
  #first = byId('first-page');
  #next = byId('next-page');
  #newKey = byId('new-key');
  #keyHistory = byId('key-history');
  #deleteFolder = byId('delete-folder');
  #editor = new Editor({
    changed: () => this.reload(),
    needsLogin: () => this.#needsLogin(),
  });
  #scrollPositions = new ScrollPositions(byId('keys-panel'));
  #place = placeOf('');
  #left = new AbortController();
  /** The rendered rows, serialized so that unchanged rows are not redrawn. */
  #shown = '';
  /** @type {Map<string, number>} */
  #revisions = new Map();
  #storeRevision;
  #needsLogin;

  /**
   * @param {() => number | undefined} storeRevision the member's current revision, if it is known
   * @param {() => void} needsLogin
   */
  constructor(storeRevision, needsLogin) {
    this.#needsLogin = needsLogin;
    this.#storeRevision = storeRevision;
    byId('filter').addEventListener('submit', (event) => {
      event.preventDefault();
      const hash = hashOf({ prefix: this.#prefix.value, contains: this.#part.value });
      this.#scrollPositions.forget(hash);
      if (hashOf(placeOf(location.hash)) === hash) this.reload();
      else location.hash = hash;
    });
    this.#newKey.addEventListener('click', () => void this.#editor.create(this.#place.prefix));
    this.#keyHistory.addEventListener('click', (event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      // Following the link would add a second history entry for this list.
      event.preventDefault();
      void this.#editor.open({ key: this.#place.prefix });
    });
    this.#deleteFolder.addEventListener('click', () => {
      deleteFolder(this.#place.prefix, () => this.reload()).catch((error) => alert(messageOf(error)));
    });
    // Without this, a row that changes twice in a row would flash only once.
    this.#rows.addEventListener('animationend', ({ target }) => {
      if (target instanceof Element) target.classList.remove('is-changed');
    });
    this.#prefix.addEventListener('input', () => keepStoredOrder(this.#prefix));
    permissions.addEventListener('change', () => this.#drawPermissions());
    session.addEventListener('start', () => this.reload());
    session.addEventListener('end', () => {
      this.#clear('loading …');
      this.reload();
    });
    addEventListener('hashchange', () => {
      // Opening or closing a key keeps the rows, the focus and the scroll position.
      const isSameList =
        isKeysTab() && !this.#left.signal.aborted && hashOf(placeOf(location.hash)) === hashOf(this.#place);
      if (isSameList) return this.#editor.followUrl();
      this.#clear('loading …');
      this.#scrollPositions.leave();
      this.reload();
    });
    this.reload();
  }

  /** Shows the location in the URL and keeps it updated until the user navigates away. */
  reload() {
    this.#left.abort();
    this.#editor.followUrl();
    if (!isKeysTab()) return;
    this.#place = placeOf(location.hash);
    this.#prefix.value = this.#place.prefix;
    keepStoredOrder(this.#prefix);
    this.#part.value = this.#place.contains;
    setLink(byId('keys-tab'), hashOf(this.#place));
    redraw(byId('breadcrumbs'), drawBreadcrumbs(this.#place.prefix));
    this.#revisions.clear();
    this.readAgain();
  }

  /** Call this if the user's access may have changed. Unlike `reload`, it keeps the text in the filter's fields. */
  readAgain() {
    this.#left.abort();
    if (!isKeysTab()) return;
    this.#left = new AbortController();
    void this.#follow(this.#left.signal);
  }

  resumeEdit() {
    if (isKeysTab()) this.#editor.resume();
  }

  async #follow(/** @type {AbortSignal} */ signal) {
    let isFirstRead = true;
    /** @type {import('./live-page.js').Listener} */
    const listener = {
      storeRevision: this.#storeRevision,
      show: (page, rows) => {
        this.#show(page, rows);
        if (isFirstRead) void this.#applyPermissions();
        isFirstRead = false;
      },
      progress: (searched, of) => this.#showMessage(`searched ${count(searched)} of ${count(of)} keys …`),
      failed: (error) => this.#showMessage(messageOf(error), 'bad'),
    };
    const refusal = await followPage(this.#place, listener, signal);
    if (refusal !== null && !signal.aborted) await this.#refuse(refusal, signal);
  }

  async #applyPermissions() {
    await refreshPermissions();
    this.#drawPermissions();
  }

  #drawPermissions() {
    setPermitted(this.#newKey, !isReadOnlyUser());
    setPermitted(this.#deleteFolder, mayWrite(rangeOfPrefix(this.#place.prefix)));
  }

  #showMessage(/** @type {string} */ text, kind = '') {
    setText(this.#note, text);
    this.#note.className = kind;
  }

  /** @param {import('./listing.js').Page} page @param {LabeledRow[]} labeled */
  #show({ rows, count: keyCount, revision, next }, labeled) {
    const { prefix, contains, from } = this.#place;
    const keys = `${keysText(keyCount)}${from === '' ? '' : ' from this page on'}`;
    const what = contains === '' ? keys : `${next === null ? '' : 'at least '}${count(rows.length)} found in ${keys}`;
    const hints = [...describeWhitespace('prefix', prefix), ...describeWhitespace('search term', contains)];
    this.#showMessage([`${what}, revision ${count(revision)}`, ...hints].join(' · '));
    setLink(this.#first, from === '' ? null : hashOf({ prefix, contains }));
    setLink(this.#next, next === null ? null : hashOf({ prefix, contains, from: next }));
    // The list has no deleted keys, so offer the history of a name that the user has typed.
    const mayBeDeletedKey = /[^/]$/.test(prefix) && !rows.some((row) => 'key' in row && row.key === prefix);
    setLink(this.#keyHistory, mayBeDeletedKey ? hashOf(this.#place, { key: prefix }) : null);
    setText(this.#keyHistory, `history of ${keyText({ key: prefix })}`);
    this.#deleteFolder.hidden = !prefix.endsWith('/') || contains !== '' || keyCount === 0;
    const shown = JSON.stringify(labeled);
    if (shown === this.#shown) return;
    this.#shown = shown;
    redraw(this.#rows, this.#draw(labeled));
    this.#scrollPositions.restore(hashOf(this.#place));
  }

  /** @param {LabeledRow[]} rows */
  #draw(rows) {
    const { prefix, contains } = this.#place;
    const parent = contains === '' ? prefix.slice(0, prefix.lastIndexOf('/') + 1) : '';
    const isFirst = this.#revisions.size === 0;
    const names = disambiguate(rows.map(({ row }) => keyText('folder' in row ? { key: row.folder } : row, parent)));
    return rows.map(({ row, lock }, at) => {
      const name = names[at] ?? '';
      if ('folder' in row) return drawFolder(row, name, lock);
      const drawn = drawKey(row, name, lock, () => void this.#editor.open(row));
      const key = keyText(row);
      drawn.classList.toggle('is-changed', !isFirst && this.#revisions.get(key) !== row.mod_revision);
      this.#revisions.set(key, row.mod_revision);
      return drawn;
    });
  }

  /** Removes everything that describes the previous page. */
  #clear(/** @type {string} */ message, kind = '') {
    redraw(this.#rows, []);
    this.#shown = '';
    for (const one of [this.#first, this.#next, this.#keyHistory, this.#deleteFolder]) one.hidden = true;
    this.#showMessage(message, kind);
  }

  async #refuse(/** @type {import('../api/call.js').Refusal} */ { code, message }, /** @type {AbortSignal} */ signal) {
    if (code === 'permission_denied') return this.#showGrants(message, signal);
    this.#clear(code === 'unauthenticated' ? 'authentication is enabled: log in' : message, 'bad');
    if (code === 'unauthenticated') this.#needsLogin();
  }

  async #showGrants(/** @type {string} */ denial, /** @type {AbortSignal} */ signal) {
    await this.#applyPermissions();
    if (signal.aborted) return;
    const readable = readableRanges();
    if (readable === null) return this.#clear(`${denial}. Enter a prefix that this user can read.`, 'bad');
    const { note, rows } = drawGrants(readable, this.#place, (key) => void this.#editor.open(key));
    this.#clear(note);
    redraw(this.#rows, rows);
    this.#scrollPositions.restore(hashOf(this.#place));
  }
}

function setPermitted(/** @type {HTMLElement} */ button, /** @type {boolean} */ isPermitted) {
  button.toggleAttribute('disabled', !isPermitted);
  button.title = isPermitted ? '' : 'You have no write permission';
}

function setLink(/** @type {HTMLElement} */ link, /** @type {string | null} */ hash) {
  link.toggleAttribute('hidden', hash === null);
  if (hash !== null) link.setAttribute('href', hash);
}
