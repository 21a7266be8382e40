/**
 * The key editor dialog. A save succeeds only if the key is still at the revision that the dialog displayed. After a
 * concurrent change, it shows the new value next to the user's input and lets the user choose.
 * A save also renames the key if the user has edited its name. The URL names the open key.
 */

import { areReadsStale, deleteKey, Refusal, readKey, revokeLease, writeKey } from '../api/keys-api.js';
import { mayWriteKey, refreshPermissions } from '../api/permissions.js';
import { reportDeletion, reportLockRelease } from '../keys/delete-notice.js';
import { isLockKey } from '../keys/locks.js';
import { ignoreRepeats, isAskedTwice } from '../page/confirm-button.js';
import { byId, messageOf, setText } from '../page/dom.js';
import { openKeyOf } from '../page/location.js';
import { previewOf } from '../text/bytes-text.js';
import { keyBytes, keyText } from '../text/key-text.js';
import { bytes as sizeText } from '../text/numbers.js';
import { decode, outerWhitespace } from '../text/visible-text.js';
import { enterEditorEntry, isAtEditorEntry, leaveEditorEntry, waitForTraversal } from './editor-entry.js';
import { History } from './history.js';
import { LeaseCountdown } from './lease-countdown.js';
import { renameKey } from './rename.js';
import { ValueField } from './value-field.js';

/** @typedef {import('../text/key-text.js').KeyName} KeyName */
/** @typedef {import('../api/keys-api.js').Value} Value */
/** @typedef {(isAwaited: () => boolean) => Promise<void>} Change `isAwaited` is false once its dialog has closed */

const longestConflict = 20_000;
const longestWhitespace = 8;

export class Editor {
  #dialog = /** @type {HTMLDialogElement} */ (byId('editor'));
  #title = byId('editor-title');
  #key = /** @type {HTMLInputElement} */ (byId('editor-key'));
  #value = new ValueField(/** @type {HTMLTextAreaElement} */ (byId('editor-value')));
  #hints = byId('editor-hints');
  #note = byId('editor-note');
  #save = /** @type {HTMLButtonElement} */ (byId('editor-save'));
  #delete = /** @type {HTMLButtonElement} */ (byId('editor-delete'));
  #close = byId('editor-close');
  #edit = byId('editor-edit');
  #download = /** @type {HTMLAnchorElement} */ (byId('editor-download'));
  #conflict = byId('conflict');
  #history = new History((old) => void this.#carryOut((isAwaited) => this.#putBack(old, isAwaited)));
  #countdown = new LeaseCountdown();
  #listener;
  /** The open key, or null for a new key or a closed dialog. @type {KeyName | null} */
  #item = null;
  /** The last value shown, or null if the key does not exist. @type {Value | null} */
  #known = null;
  /** The change that the open dialog is waiting for. @type {Change | null} */
  #pendingChange = null;
  /** The note about the shown value. It returns when a new value stops looking like JSON. */
  #description = '';
  /** Whether the last input was validated as JSON. */
  #isValidated = false;

  constructor(/** @type {{ changed: () => void, needsLogin: () => void }} */ listener) {
    this.#listener = listener;
    for (const button of [this.#save, this.#delete, this.#close]) ignoreRepeats(button);
    addEventListener('beforeunload', (event) => {
      if (this.#dialog.open && this.#isTyped()) event.preventDefault();
    });
    byId('editor-form').addEventListener('submit', (event) => {
      event.preventDefault();
      if (!this.#value.breaksJson() || isAskedTwice(this.#save, this.#saveLabel('save invalid JSON')))
        void this.#carryOut((isAwaited) => this.#write(isAwaited));
      else this.#showMessage('Not saved: the value is not valid JSON.', 'bad');
    });
    byId('editor-form').addEventListener('keydown', (event) => {
      if (event.key !== 'Enter' || event.isComposing) return;
      if (event.ctrlKey || event.metaKey) {
        event.preventDefault();
        if (!event.repeat) this.#save.click();
      } else if (event.target === this.#key) {
        event.preventDefault();
        this.#value.area.focus();
      }
    });
    // A new key has the URL of its list, so Back causes no hashchange event.
    addEventListener('popstate', () => {
      if (this.#dialog.open && this.#item === null) this.followUrl();
    });
    this.#delete.addEventListener('click', () => {
      const lease = this.#lockLease();
      if (isAskedTwice(this.#delete, lease === null ? 'confirm delete' : 'revoke the lease')) {
        void this.#carryOut((isAwaited) => this.#remove(isAwaited));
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
    this.#value.area.addEventListener('input', () => {
      this.#updateControls();
      const wasValidated = this.#isValidated;
      this.#isValidated = this.#value.isValidatedLive();
      if (!this.#isValidated) {
        if (wasValidated) this.#showMessage(this.#description);
      } else if (this.#value.breaksJson()) this.#showMessage('The value is not valid JSON.', 'bad');
      else this.#showMessage('JSON');
    });
    this.#key.addEventListener('input', () => {
      // A new key's conflict was with the key of the previous name.
      if (this.#item === null) {
        this.#setKnown(null);
        this.#conflict.hidden = true;
      }
      this.#updateControls();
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
    await refreshPermissions();
    if (!isAtEditorEntry(item) || this.#dialog.open) return;
    // The dialog would cover the login form. The key list calls `followUrl` again after the login.
    if (read.status === 'rejected' && read.reason.code === 'unauthenticated') return this.#listener.needsLogin();
    this.#item = item;
    this.#key.value = editableName(item);
    this.#dialog.showModal();
    this.#show(read.status === 'fulfilled' ? read.value : null);
    this.#value.area.focus();
    if (read.status === 'rejected') this.#showMessage(messageOf(read.reason), 'bad');
    else if (read.value === null) this.#history.expand();
  }

  /** Fills the dialog with the key's value. An edited name stays. */
  #show(/** @type {Value | null} */ known, editsLarge = false) {
    const bytes = known?.bytes ?? new Uint8Array();
    const notes = this.#value.show(bytes, editsLarge);
    if (areReadsStale()) notes.unshift('may be stale');
    this.#setKnown(known);
    this.#edit.hidden = this.#value.kind !== 'large';
    URL.revokeObjectURL(this.#download.href);
    this.#download.href = URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));
    this.#download.download = this.#item?.key?.split('/').at(-1) || 'value';
    this.#download.hidden = known === null;
    setText(this.#title, this.#item === null ? 'New key' : keyText(this.#item));
    this.#conflict.hidden = true;
    this.#updateControls();
    this.#history.of(this.#item, known);
    this.#description = describe(known, this.#item === null, notes);
    this.#showMessage(this.#description);
    this.#value.placeCaret();
  }

  #setKnown(/** @type {Value | null} */ known) {
    this.#known = known;
    this.#countdown.follow(known?.lease ?? null);
  }

  /** Derives the controls from the fields and the permissions. This also withdraws a request for confirmation. */
  #updateControls() {
    const isRenaming = this.#isRenaming();
    const isLock = this.#item !== null && this.#lockLease() !== null;
    const denied = [this.#openKey(), this.#targetKey()].find((key) => key.key !== '' && !mayWriteKey(key));
    const isReadOnly = denied === this.#item;
    const isPreview = this.#value.kind !== 'text';
    this.#key.readOnly = isReadOnly || (isLock && !isRenaming);
    this.#key.placeholder = this.#item !== null && !isRenaming ? 'unchanged; type to rename' : '';
    this.#value.area.readOnly = isReadOnly || isPreview;
    this.#save.disabled = denied !== undefined || (isPreview && !isRenaming);
    // With two names on screen, it would be unclear which key is deleted.
    this.#delete.disabled = denied !== undefined || isRenaming;
    this.#delete.hidden = this.#known === null;
    const resolution = this.#known === null ? 'create with my value' : 'overwrite with my value';
    setText(this.#save, this.#saveLabel(this.#conflict.hidden ? 'save' : resolution));
    setText(this.#delete, 'delete');
    setText(this.#edit, isReadOnly ? 'show the whole value' : 'edit the whole value');
    setText(this.#close, 'close');
    const hints = [
      ...describeWhitespace('name', this.#key.value),
      ...describeWhitespace('value', decode(this.#value.bytes()) ?? ''),
    ];
    if (denied !== undefined) hints.push(`You have no write permission for ${keyText(denied)}.`);
    else if (isLock) hints.push("A lock's key cannot be renamed.");
    setText(this.#hints, hints.join(' '));
  }

  #saveLabel(/** @type {string} */ action) {
    return this.#isRenaming() && this.#known !== null ? `${action} and rename` : action;
  }

  async #write(/** @type {() => boolean} */ isAwaited) {
    const [target, bytes] = [this.#targetKey(), this.#value.bytes()];
    if (target.key === '') throw new Error('Not saved: enter a name.');
    if (this.#isRenaming()) await renameKey(this.#openKey(), this.#known, target, bytes);
    else await writeKey(target, bytes, this.#known?.revision ?? null, this.#known?.lease ?? null);
    if (isAwaited()) this.#dismiss();
    this.#listener.changed();
  }

  async #remove(/** @type {() => boolean} */ isAwaited) {
    const key = this.#openKey();
    const lease = this.#lockLease();
    if (this.#known === null) return;
    const response = await (lease === null ? deleteKey(key, this.#known.revision) : revokeLease(lease));
    if (isAwaited()) this.#dismiss();
    this.#listener.changed();
    if (response) reportDeletion({ target: key, ...response }, this.#listener.changed);
    else reportLockRelease(key);
  }

  /** The lease of a lock's key. etcd's clients watch only that lease, and would keep acting if just the key were gone. */
  #lockLease() {
    const lease = this.#known?.lease ?? null;
    return isLockKey(this.#openKey(), lease) ? lease : null;
  }

  async #putBack(/** @type {Value} */ old, /** @type {() => boolean} */ isAwaited) {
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
    if (!isAwaited()) return;
    this.#show(restored);
    this.#showMessage(`restored the value of revision ${old.revision}`, 'good');
  }

  async #carryOut(/** @type {Change} */ change) {
    // A second change would conflict with the first.
    if (this.#pendingChange !== null) return this.#showMessage('Waiting for the previous change …');
    const name = keyText(this.#openKey());
    this.#pendingChange = change;
    const isAwaited = () => this.#pendingChange === change;
    this.#updateControls();
    try {
      await change(isAwaited);
    } catch (error) {
      // The user has closed the dialog, which may now show another key.
      if (!isAwaited()) return alert(`Your change to ${name} failed: ${messageOf(error)}`);
      const isOvertaken = error instanceof Refusal && error.code === 'precondition_failed';
      await (isOvertaken ? this.#showConflict(isAwaited) : Promise.reject(error)).catch((problem) =>
        this.#showMessage(messageOf(problem), 'bad'),
      );
    } finally {
      if (isAwaited()) this.#pendingChange = null;
    }
  }

  /** Shows the current value next to the user's input. Saving again overwrites that value. */
  async #showConflict(/** @type {() => boolean} */ isAwaited) {
    const key = this.#openKey();
    const present = await readKey(key);
    if (!isAwaited() || this.#openKey().key !== key.key) return;
    this.#setKnown(present);
    this.#showMessage('Not saved: the key has changed.', 'bad');
    const happened =
      present === null
        ? 'This key no longer exists.'
        : `The key now has this value, from revision ${present.revision}:`;
    setText(byId('conflict-title'), happened);
    setText(byId('conflict-value'), present === null ? '' : previewOf(present.bytes, longestConflict));
    byId('conflict-take').hidden = present === null;
    this.#conflict.hidden = false;
    this.#updateControls();
  }

  #openKey() {
    return this.#item ?? { key: this.#key.value };
  }

  /** The key that a save writes. */
  #targetKey() {
    return this.#isRenaming() ? { key: this.#key.value } : this.#openKey();
  }

  #isRenaming() {
    return this.#item !== null && this.#key.value !== editableName(this.#item);
  }

  #isTyped() {
    return this.#value.isEdited() || this.#isRenaming();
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

  #showMessage(/** @type {string} */ text, kind = '') {
    setText(this.#note, text);
    this.#note.className = kind;
  }
}

/** The name as the text of an input. It is empty if an input cannot hold the name exactly. */
function editableName(/** @type {KeyName} */ key) {
  const name = decode(keyBytes(key)) ?? '';
  return /[\r\n\0]/.test(name) ? '' : name;
}

/** A field cannot mark its outer whitespace, because the marks would be saved. */
function describeWhitespace(/** @type {string} */ field, /** @type {string} */ text) {
  const { leading, trailing } = outerWhitespace(text);
  return Object.entries({ starts: leading, ends: trailing })
    .filter(([, whitespace]) => whitespace !== '')
    .map(([verb, whitespace]) => `The ${field} ${verb} with whitespace (${previewOf(whitespace, longestWhitespace)}).`);
}

/** @param {Value | null} value @param {boolean} isNew @param {string[]} notes */
function describe(value, isNew, notes) {
  if (value === null) return isNew ? 'Saving does not overwrite an existing key.' : 'This key does not exist.';
  const facts = [`revision ${value.revision}`, sizeText(value.bytes.length)];
  return [...facts, ...notes].join(', ');
}
