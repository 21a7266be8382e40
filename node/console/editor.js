/**
 * The key editor dialog. A save succeeds only if the key is still at the revision that the dialog displayed. After a
 * concurrent change, it shows the new value next to the user's input and lets the user choose.
 * The URL names the open key.
 */
import { previewOf } from './bytes-text.js';
import { reportDeletion, reportLockRelease } from './delete-notice.js';
import { byId, messageOf, setText } from './dom.js';
import { enterEditorEntry, isAtEditorEntry, leaveEditorEntry, waitForTraversal } from './editor-entry.js';
import { History } from './history.js';
import { isJson, layOut, putTogether } from './json-layout.js';
import { keyBytes, keyText } from './key-text.js';
import { areReadsStale, deleteKey, Refusal, readKey, revokeLease, writeKey } from './keys-api.js';
import { LeaseCountdown } from './lease-countdown.js';
import { openKeyOf } from './location.js';
import { isLockKey } from './locks.js';
import { renameKey } from './rename.js';
import { bytes as sizeText } from './text.js';
import { decode, visible } from './visible-text.js';

/** @typedef {import('./key-text.js').KeyName} KeyName */
/** @typedef {import('./keys-api.js').Value} Value */

const longestConflict = 20_000;
/** Browsers take seconds to lay out a larger value in a text area, so it is only previewed until the user edits it. */
const largeBytes = 128 * 1024;
const previewBytes = 4096;

export class Editor {
  #dialog = /** @type {HTMLDialogElement} */ (byId('editor'));
  #title = byId('editor-title');
  #key = /** @type {HTMLInputElement} */ (byId('editor-key'));
  #value = /** @type {HTMLTextAreaElement} */ (byId('editor-value'));
  #note = byId('editor-note');
  #save = /** @type {HTMLButtonElement} */ (byId('editor-save'));
  #delete = byId('editor-delete');
  #rename = byId('editor-rename');
  #renameForm = byId('rename-form');
  #newName = /** @type {HTMLInputElement} */ (byId('rename-key'));
  #close = byId('editor-close');
  #edit = byId('editor-edit');
  #download = /** @type {HTMLAnchorElement} */ (byId('editor-download'));
  #conflict = byId('conflict');
  #history = new History((old) => void this.#carryOut(() => this.#putBack(old)));
  #countdown = new LeaseCountdown();
  #listener;
  /** The open key, or null for a new key or a closed dialog. @type {KeyName | null} */
  #item = null;
  /** The last value shown, or null if the key does not exist. @type {Value | null} */
  #known = null;
  /** The original single-line style of a pretty-printed value. @type {import('./json-layout.js').Style | null} */
  #style = null;
  #shownText = '';
  /** A text area turns all line endings into \n, so saving restores the value's own. */
  #lineEnding = '\n';
  #wasJson = false;
  /** The change that the open dialog is waiting for. @type {(() => Promise<void>) | null} */
  #pendingChange = null;

  constructor(/** @type {{ changed: () => void, needsLogin: () => void }} */ listener) {
    this.#listener = listener;
    for (const button of [this.#save, this.#delete, this.#close]) ignoreRepeats(button);
    addEventListener('beforeunload', (event) => {
      if (this.#dialog.open && this.#isTyped()) event.preventDefault();
    });
    byId('editor-form').addEventListener('submit', (event) => {
      event.preventDefault();
      const isBroken = this.#wasJson && !isJson(this.#value.value);
      if (!isBroken || isAskedTwice(this.#save, 'save invalid JSON')) void this.#carryOut(() => this.#write());
      else this.#showMessage('Not saved: the value is no longer valid JSON.', 'bad');
    });
    byId('editor-form').addEventListener('keydown', (event) => {
      if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      if (!event.repeat) this.#save.click();
    });
    this.#rename.addEventListener('click', () => {
      this.#renameForm.hidden = !this.#renameForm.hidden;
      this.#newName.value = decode(keyBytes(this.#openKey())) ?? '';
      this.#newName.focus();
    });
    this.#renameForm.addEventListener('submit', (event) => {
      event.preventDefault();
      void this.#carryOut(() => this.#renameTo({ key: this.#newName.value }));
    });
    // A new key has the URL of its list, so Back causes no hashchange event.
    addEventListener('popstate', () => {
      if (this.#dialog.open && this.#item === null) this.followUrl();
    });
    this.#delete.addEventListener('click', () => {
      const lease = this.#lockLease();
      if (isAskedTwice(this.#delete, lease === null ? 'confirm delete' : 'revoke the lease')) {
        void this.#carryOut(() => this.#remove());
      } else if (lease !== null) {
        const effect = `Revoking lease ${lease} tells its owner that the lock is lost, and deletes all keys of that lease.`;
        this.#showMessage(`This key belongs to a lock. ${effect}`, 'bad');
      }
    });
    this.#edit.addEventListener('click', () => this.#show(this.#known, true));
    this.#close.addEventListener('click', () => this.#leave());
    this.#dialog.addEventListener('cancel', (event) => {
      event.preventDefault();
      this.#leave();
    });
    this.#dialog.addEventListener('close', () => {
      // A browser closes the dialog itself after a repeated Escape.
      if (!this.#dialog.open && isAtEditorEntry(this.#item)) this.#dismiss();
    });
    this.#value.addEventListener('input', () => {
      if (this.#conflict.hidden) this.#clearWarning();
      if (!this.#wasJson || this.#value.value.length > largeBytes) return;
      if (isJson(this.#value.value)) this.#showMessage('JSON');
      else this.#showMessage('The value is not valid JSON.', 'bad');
    });
    this.#key.addEventListener('input', () => {
      // The user changed the key's name, so the value that was read for the old name no longer applies.
      this.#known = null;
      this.#conflict.hidden = true;
      this.#clearWarning();
    });
    byId('conflict-take').addEventListener('click', () => this.#show(this.#known));
  }

  async create(/** @type {string} */ prefix) {
    await waitForTraversal();
    enterEditorEntry(null);
    this.#key.value = prefix;
    this.#show(null);
    this.#dialog.showModal();
    this.#key.focus();
  }

  async open(/** @type {KeyName} */ item) {
    await waitForTraversal();
    enterEditorEntry(item);
    this.followUrl();
  }

  /** Opens the key that the URL names, or closes the one that it no longer names. */
  followUrl() {
    if (this.#dialog.open && isAtEditorEntry(this.#item)) return;
    if (this.#dialog.open && this.#isTyped() && !confirm('Discard your unsaved changes?'))
      return enterEditorEntry(this.#item);
    this.#hide();
    const item = openKeyOf(location.hash);
    if (item === null) return;
    enterEditorEntry(item);
    void this.#load(item);
  }

  async #load(/** @type {KeyName} */ item) {
    const [read] = await Promise.allSettled([readKey(item)]);
    if (!isAtEditorEntry(item) || this.#dialog.open) return;
    // The dialog would cover the login form. The key list calls `followUrl` again after the login.
    if (read.status === 'rejected' && read.reason.code === 'unauthenticated') return this.#listener.needsLogin();
    this.#item = item;
    this.#dialog.showModal();
    this.#show(read.status === 'fulfilled' ? read.value : null);
    this.#value.focus();
    if (read.status === 'rejected') this.#showMessage(messageOf(read.reason), 'bad');
    else if (read.value === null) this.#history.expand();
  }

  /** Fills the dialog with the key's value. */
  #show(/** @type {Value | null} */ known, editsLarge = false) {
    const bytes = known?.bytes ?? new Uint8Array();
    const text = decode(bytes);
    this.#lineEnding = text?.includes('\r\n') ? '\r\n' : '\n';
    // A text area would lose NUL characters and mixed line endings.
    const isText = text !== null && !text.split(this.#lineEnding).some((line) => /[\r\n\0]/.test(line));
    const isLarge = bytes.length > largeBytes;
    const isEditable = isText && (!isLarge || editsLarge);
    const laidOut = isText && !isLarge ? layOut(text) : null;
    this.#known = known;
    this.#style = laidOut?.style ?? null;
    this.#wasJson = isText && /^\s*[{[]/.test(text) && isJson(text);
    this.#value.value = isEditable ? (laidOut?.text ?? text) : previewOf(bytes, previewBytes);
    this.#shownText = this.#value.value;
    this.#countdown.follow(known?.lease ?? null);
    this.#value.readOnly = !isEditable;
    this.#save.disabled = !isEditable;
    this.#edit.hidden = isEditable || !isText;
    URL.revokeObjectURL(this.#download.href);
    this.#download.href = URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));
    this.#download.download = this.#item?.key?.split('/').at(-1) || 'value';
    this.#download.hidden = known === null;
    setText(this.#title, this.#item === null ? 'New key' : keyText(this.#item));
    byId('editor-name').hidden = this.#item !== null;
    this.#delete.hidden = known === null;
    this.#rename.hidden = known === null || this.#lockLease() !== null;
    this.#renameForm.hidden = true;
    this.#conflict.hidden = true;
    this.#clearWarning();
    this.#history.of(this.#item, known);
    const notes = areReadsStale() ? ['may be stale'] : [];
    if (laidOut !== null) notes.push('single-line JSON, formatted for display');
    if (!isText) notes.push('binary value or mixed line endings, not editable here');
    else if (!isEditable) notes.push('large value, only its start is shown');
    else if (visible(this.#shownText) !== this.#shownText)
      notes.push('has invisible characters, which the history shows');
    if (isText && this.#lineEnding !== '\n') notes.push('CRLF line endings');
    this.#showMessage(describe(known, this.#item === null, notes));
    placeCaret(this.#value);
  }

  async #write() {
    const item = this.#item;
    const key = this.#openKey();
    if (key.key === '') throw new Error('the key must not be empty');
    const text = this.#style === null ? this.#value.value : putTogether(this.#value.value, this.#style);
    await writeKey(
      key,
      text.replaceAll('\n', this.#lineEnding),
      this.#known?.revision ?? null,
      this.#known?.lease ?? null,
    );
    if (this.#item === item) this.#dismiss();
    this.#listener.changed();
  }

  async #remove() {
    const [item, key] = [this.#item, this.#openKey()];
    const lease = this.#lockLease();
    if (this.#known === null) return;
    const response = await (lease === null ? deleteKey(key, this.#known.revision) : revokeLease(lease));
    if (this.#item === item) this.#dismiss();
    this.#listener.changed();
    if (response) reportDeletion({ target: key, ...response }, this.#listener.changed);
    else reportLockRelease(key);
  }

  async #renameTo(/** @type {{ key: string }} */ target) {
    if (this.#isTyped()) throw new Error('Not renamed: save or discard your changes first.');
    if (this.#known === null) throw new Error('Not renamed: the key no longer exists.');
    const item = this.#item;
    await renameKey(this.#openKey(), this.#known, target);
    if (this.#dialog.open && this.#item === item) await this.open(target);
    this.#listener.changed();
  }

  /** The lease of a lock's key. etcd's clients watch only that lease, and would keep acting if just the key were gone. */
  #lockLease() {
    const lease = this.#known?.lease ?? null;
    return isLockKey(this.#openKey(), lease) ? lease : null;
  }

  async #putBack(/** @type {Value} */ old) {
    if (this.#isTyped()) throw new Error('save or discard your changes first');
    const key = this.#openKey();
    // A deleted key gets its lease back. Without it, the key of a lock would block that lock forever.
    const { lease } = this.#known ?? old;
    await writeKey(key, old.bytes, this.#known?.revision ?? null, lease).catch((error) => {
      if (!(error instanceof Refusal && error.code === 'lease_not_found')) throw error;
      throw new Error(
        `Not restored: lease ${lease} has ended. To create a permanent key, enter the value and save it.`,
      );
    });
    this.#listener.changed();
    const restored = await readKey(key);
    if (this.#item !== key) return;
    this.#show(restored);
    this.#showMessage(`restored the value of revision ${old.revision}`, 'good');
  }

  async #carryOut(/** @type {() => Promise<void>} */ change) {
    // A second change would conflict with the first.
    if (this.#pendingChange !== null) return this.#showMessage('Waiting for the previous change …');
    const name = keyText(this.#openKey());
    this.#pendingChange = change;
    this.#clearWarning();
    try {
      await change();
    } catch (error) {
      // The user has closed the dialog, which may now show another key.
      if (this.#pendingChange !== change) return alert(`Your change to ${name} failed: ${messageOf(error)}`);
      const isOvertaken = error instanceof Refusal && error.code === 'precondition_failed';
      await (isOvertaken ? this.#showConflict() : Promise.reject(error)).catch((problem) =>
        this.#showMessage(messageOf(problem), 'bad'),
      );
    } finally {
      if (this.#pendingChange === change) this.#pendingChange = null;
    }
  }

  /** Shows the current value next to the user's input. Saving again overwrites that value. */
  async #showConflict() {
    const item = this.#item;
    const present = await readKey(this.#openKey());
    if (this.#item !== item) return;
    this.#known = present;
    this.#countdown.follow(present?.lease ?? null);
    this.#showMessage('Not saved: the key has changed.', 'bad');
    const happened =
      present === null
        ? 'This key no longer exists.'
        : `The key now has this value, from revision ${present.revision}:`;
    setText(byId('conflict-title'), happened);
    setText(byId('conflict-value'), present === null ? '' : previewOf(present.bytes, longestConflict));
    setText(this.#save, present === null ? 'create with my value' : 'overwrite with my value');
    byId('conflict-take').hidden = present === null;
    this.#delete.hidden = present === null;
    this.#conflict.hidden = false;
  }

  #openKey() {
    return this.#item ?? { key: this.#key.value };
  }

  #isTyped() {
    return this.#value.value !== this.#shownText;
  }

  #leave() {
    if (!this.#isTyped() || isAskedTwice(this.#close, 'discard changes')) this.#dismiss();
  }

  #dismiss() {
    this.#hide();
    leaveEditorEntry();
  }

  #hide() {
    this.#pendingChange = null;
    this.#item = null;
    this.#countdown.follow(null);
    this.#dialog.close();
  }

  /** Resets the labels of the buttons that ask for confirmation. */
  #clearWarning() {
    setText(this.#save, 'save');
    setText(this.#delete, 'delete');
    setText(this.#close, 'close');
  }

  #showMessage(/** @type {string} */ text, kind = '') {
    setText(this.#note, text);
    this.#note.className = kind;
  }
}

/** Shows the start of the text. The caret goes to the end, unless that is out of view. */
function placeCaret(/** @type {HTMLTextAreaElement} */ area) {
  const isWholeVisible = area.scrollHeight <= area.clientHeight && area.scrollWidth <= area.clientWidth;
  const position = isWholeVisible ? area.value.length : 0;
  area.setSelectionRange(position, position);
  area.scrollTo(0, 0);
}

/** Keeps a double-click or a held Enter key from confirming the question that it has just raised. */
function ignoreRepeats(/** @type {HTMLElement} */ button) {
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
function isAskedTwice(/** @type {Element} */ button, /** @type {string} */ question) {
  const isAsked = button.textContent === question;
  setText(button, question);
  return isAsked;
}

/** @param {Value | null} value @param {boolean} isNew @param {string[]} notes */
function describe(value, isNew, notes) {
  if (value === null) return isNew ? 'Saving does not overwrite an existing key.' : 'This key does not exist.';
  const facts = [`revision ${value.revision}`, sizeText(value.bytes.length)];
  return [...facts, ...notes].join(', ');
}
