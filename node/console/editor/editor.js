/**
 * The key editor dialog. A save, a rename, a restore and a delete all go through `#carryOut`. They apply to the value
 * that the dialog shows, so repeating one that has met a conflict meets it again. The URL names the open key.
 */
import { codeOf, UnknownOutcome } from '../api/call.js';
import { areReadsStale, readKey } from '../api/keys-api.js';
import { mayWriteKey, permissions, refreshPermissions } from '../api/permissions.js';
import { session, userName } from '../api/user.js';
import { reportDeletion, reportRevocation } from '../keys/delete-notice.js';
import { isLockKey } from '../keys/locks.js';
import { offer } from '../page/aim.js';
import { isAskedTwice } from '../page/confirmation.js';
import { byId, keepStoredOrder, messageOf, setText } from '../page/dom.js';
import { openKeyOf } from '../page/location.js';
import { describeWhitespace } from '../text/bytes-text.js';
import { keyBytes, keyText } from '../text/key-text.js';
import { bytes as sizeText } from '../text/numbers.js';
import { decode, spelledOut } from '../text/visible-text.js';
import { applyChange, isRelease } from './change.js';
import { causeOf, questionOf } from './choices.js';
import { ConflictPanel } from './conflict.js';
import { enterEditorEntry, isAtEditorEntry, leaveEditorEntry, waitForTraversal } from './editor-entry.js';
import { History } from './history.js';
import { LeaseCountdown } from './lease-countdown.js';
import { ValueField } from './value-field.js';

/** @typedef {import('../text/key-text.js').KeyName} KeyName */
/** @typedef {import('../api/keys-api.js').Value} Value */
/** @typedef {import('./change.js').Change} Change */
/** @typedef {import('./change.js').Base} Base */
/** @typedef {import('./change.js').Conflict} Conflict */
/**
 * `unread`: the read of the key failed. `unknown`: a response was lost, and the write is being repeated.
 * `suspended`: the session has ended, and the hidden dialog keeps the unsaved text for its user's next login.
 * @typedef {{ name: 'closed' | 'unread' | 'editing' | 'suspended' }
 *   | { name: 'writing' | 'unknown', change: Change }
 *   | { name: 'conflict', conflict: Conflict }} State
 */

const wording = {
  save: { running: 'Saving …', failed: 'Not saved' },
  restore: { running: 'Restoring …', failed: 'Not restored' },
  delete: { running: 'Deleting …', failed: 'Not deleted' },
  release: { running: 'Releasing …', failed: 'Not released' },
};

export class Editor {
  #dialog = /** @type {HTMLDialogElement} */ (byId('editor'));
  #title = byId('editor-title');
  #key = /** @type {HTMLInputElement} */ (byId('editor-key'));
  #value = new ValueField(/** @type {HTMLTextAreaElement} */ (byId('editor-value')));
  #hints = byId('editor-hints');
  #note = byId('editor-note');
  #save = /** @type {HTMLButtonElement} */ (byId('editor-save'));
  #delete = /** @type {HTMLButtonElement} */ (byId('editor-delete'));
  #close = /** @type {HTMLButtonElement} */ (byId('editor-close'));
  #edit = /** @type {HTMLButtonElement} */ (byId('editor-edit'));
  #download = /** @type {HTMLAnchorElement} */ (byId('editor-download'));
  #conflict = new ConflictPanel({
    choose: (change, button, label) => this.#choose(change, button, label),
    abandon: (conflict, button) => this.#abandon(conflict, button),
  });
  #history = new History({ restore: (old) => this.#restore(old), newest: (value) => this.#catchUp(value) });
  #countdown = new LeaseCountdown();
  #listener;
  /** @type {State} */
  #state = { name: 'closed' };
  /** The open key, or null for a new key or a closed dialog. @type {KeyName | null} */
  #item = null;
  /** The value that the user started from, or null if the key did not exist. @type {Value | null} */
  #known = null;
  /** The user who opened the dialog. @type {string | null} */
  #owner = null;
  /** The note about the shown value. Typing brings it back after another message. */
  #description = '';

  /** @param {{ changed: () => void, needsLogin: () => void }} listener */
  constructor(listener) {
    this.#listener = listener;
    for (const button of [this.#save, this.#delete, this.#close]) offer(button);
    this.#listenToFields();
    this.#listenToButtons();
    this.#listenToPage();
  }

  #listenToFields() {
    byId('editor-form').addEventListener('keydown', (event) => {
      if (event.key !== 'Enter' || event.isComposing) return;
      if (event.ctrlKey || event.metaKey) {
        event.preventDefault();
        this.#save.click();
      } else if (event.target === this.#key) {
        event.preventDefault();
        this.#value.area.focus();
      }
    });
    this.#value.area.addEventListener('input', () => this.#followValue());
    this.#key.addEventListener('input', () => {
      // A conflict was about a change with the previous name.
      this.#enter({ name: 'editing' });
      this.#showMessage(this.#description);
    });
  }

  #listenToButtons() {
    byId('editor-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#submit(this.#save, this.#base(), this.#isRenaming() ? 'rename' : null);
    });
    this.#delete.addEventListener('click', () => {
      // A release is confirmed in the conflict panel, because the user has not seen the lease's keys yet.
      if (this.#isLock() || isAskedTwice(this.#delete, 'confirm delete'))
        void this.#carryOut({ kind: 'delete', key: this.#openKey(), base: this.#base() });
    });
    // The browser reads the link after the event, also for the context menu's "Save link as".
    for (const type of ['pointerdown', 'click']) this.#download.addEventListener(type, () => this.#prepareDownload());
    this.#edit.addEventListener('click', () => this.#show(this.#known, true));
    this.#close.addEventListener('click', () => this.#leave());
  }

  #listenToPage() {
    addEventListener('beforeunload', (event) => {
      if (this.#isWriting() || this.#isTyped()) event.preventDefault();
    });
    // A new key has the URL of its list, so Back causes no hashchange event.
    addEventListener('popstate', () => {
      if (this.#dialog.open && this.#item === null) this.followUrl();
    });
    this.#dialog.addEventListener('cancel', (event) => {
      event.preventDefault();
      this.#leave();
    });
    this.#dialog.addEventListener('close', () => {
      // A browser closes the dialog itself after a repeated Escape.
      if (this.#dialog.open || this.#state.name === 'closed' || this.#state.name === 'suspended') return;
      if (this.#isWriting() || this.#isTyped()) this.#dialog.showModal();
      else this.#dismiss();
    });
    permissions.addEventListener('change', () => {
      if (this.#dialog.open) this.#enter(this.#state);
    });
    session.addEventListener('end', () => {
      if (!this.#isWriting()) this.#suspend();
    });
    session.addEventListener('start', () => {
      if (this.#state.name !== 'suspended') return;
      if (this.#owner !== null && this.#owner !== userName()) this.#hide();
      else this.resume();
    });
  }

  /** Shows the unsaved edit of an ended session again, if there is one. */
  resume() {
    if (this.#state.name !== 'suspended') return;
    this.#history.of(this.#item);
    enterEditorEntry(this.#item);
    this.#open();
    this.#enter({ name: 'editing' });
  }

  /** @param {string} prefix */
  async create(prefix) {
    await waitForTraversal();
    if (this.#state.name === 'suspended') return;
    enterEditorEntry(null);
    this.#key.value = prefix;
    this.#show(null);
    this.#open();
    this.#key.focus();
  }

  /** @param {KeyName} item */
  async open(item) {
    await waitForTraversal();
    enterEditorEntry(item);
    this.followUrl();
  }

  /** Opens the key that the URL names, or closes the one that it no longer names. */
  followUrl() {
    if (this.#state.name === 'suspended' || (this.#dialog.open && isAtEditorEntry(this.#item))) return;
    if (this.#isWriting() || (this.#isTyped() && !confirm('Discard your unsaved changes?')))
      return enterEditorEntry(this.#item);
    this.#hide();
    const item = openKeyOf(location.hash);
    if (item === null) return;
    enterEditorEntry(item);
    void this.#load(item);
  }

  /** @param {KeyName} item */
  async #load(item) {
    const reader = userName();
    const [read] = await Promise.allSettled([readKey(item)]);
    await refreshPermissions();
    if (!isAtEditorEntry(item) || this.#state.name !== 'closed' || reader !== userName()) return;
    // The dialog would cover the login form. The key list calls `followUrl` again after the login.
    if (read.status === 'rejected' && codeOf(read.reason) === 'unauthenticated') return this.#listener.needsLogin();
    this.#setItem(item);
    this.#open();
    this.#show(read.status === 'fulfilled' ? read.value : null);
    this.#value.area.focus();
    if (read.status === 'rejected') {
      this.#enter({ name: 'unread' });
      const isDenied = codeOf(read.reason) === 'permission_denied';
      const advice = isDenied ? 'Ask an administrator for access.' : 'Close it, and open it again.';
      this.#showMessage(`Cannot read the key: ${messageOf(read.reason)}. ${advice}`, 'bad');
    } else if (read.value === null) this.#history.expand();
  }

  #open() {
    this.#owner = userName();
    this.#dialog.showModal();
  }

  /** @param {KeyName | null} item */
  #setItem(item) {
    this.#item = item;
    this.#key.value = item === null ? '' : editableName(item);
    setText(this.#title, item === null ? 'New key' : keyText(item));
    this.#history.of(item);
  }

  /** Fills the dialog with the key's value. An edited name stays. @param {Value | null} known */
  #show(known, editsLarge = false) {
    const notes = this.#value.show(known?.bytes ?? new Uint8Array(), editsLarge);
    if (areReadsStale()) notes.unshift('may be stale');
    this.#setKnown(known, notes);
    this.#enter({ name: 'editing' });
    this.#showMessage(this.#description);
    this.#value.placeCaret();
  }

  /** @param {Value | null} known @param {string[]} notes */
  #setKnown(known, notes) {
    this.#known = known;
    this.#description = describe(known, this.#item === null, notes);
  }

  /**
   * Shows a newer value that the history has found, unless the user has begun to change the old one.
   * @param {Value | null} newest
   */
  #catchUp(newest) {
    if (this.#state.name === 'editing' && !this.#isTyped() && newest?.revision !== this.#known?.revision)
      this.#show(newest);
  }

  #followValue() {
    const state = this.#state;
    if (this.#isWriting()) return;
    // The user may be merging the two values.
    if (state.name === 'conflict' && state.conflict.change.kind === 'save') {
      const change = { ...state.conflict.change, bytes: this.#value.bytes() };
      this.#enter({ name: 'conflict', conflict: { ...state.conflict, change } });
    } else this.#enter({ name: 'editing' });
    const isValidated = this.#value.isValidatedLive();
    if (isValidated && this.#value.breaksJson()) this.#showMessage('The value is not valid JSON.', 'bad');
    else if (this.#state.name === 'conflict') this.#showCause(this.#state.conflict);
    else if (isValidated) this.#showMessage(this.#value.isSavedInOneLine() ? 'JSON, stored on one line' : 'JSON');
    else this.#showMessage(this.#description);
  }

  /**
   * Derives the controls from the state, the fields and the permissions, which withdraws any request for confirmation.
   * @param {State} state
   */
  #enter(state) {
    this.#state = state;
    const conflict = state.name === 'conflict' ? state.conflict : null;
    const isEditing = state.name === 'editing';
    const isOpenToInput = isEditing || conflict !== null;
    const isSaving = 'change' in state && state.change.kind === 'save';
    const isRenaming = this.#isRenaming();
    const isLock = this.#item !== null && this.#isLock();
    const denied = [this.#openKey(), this.#targetKey()].find((key) => key.key !== '' && !mayWriteKey(key));
    const isReadOnly = denied === this.#item;
    const isPreview = this.#value.kind !== 'text';
    this.#key.readOnly = !isOpenToInput || isReadOnly || (isLock && !isRenaming);
    this.#key.placeholder = this.#item !== null && !isRenaming ? 'unchanged; type to rename' : '';
    this.#value.area.readOnly = !(isOpenToInput || isSaving) || isReadOnly || isPreview;
    this.#save.disabled = !isEditing || denied !== undefined || (isPreview && !isRenaming);
    // With two names on screen, it would be unclear which key is deleted.
    this.#delete.disabled = !isEditing || denied !== undefined || isRenaming;
    this.#delete.hidden = this.#known === null;
    this.#edit.disabled = !isEditing;
    this.#edit.hidden = this.#value.kind !== 'large';
    this.#close.disabled = this.#isWriting();
    setText(this.#save, isRenaming && this.#known !== null ? 'save and rename' : 'save');
    setText(this.#delete, isLock ? 'release …' : 'delete');
    setText(this.#edit, isReadOnly ? 'show the whole value' : 'edit the whole value');
    setText(this.#close, 'close');
    const hints = [
      ...describeWhitespace('name', this.#key.value),
      ...describeWhitespace('value', decode(this.#value.bytes()) ?? ''),
    ];
    const spelling = spelledOut(this.#key.value);
    if (spelling !== this.#key.value) hints.push(`The name has invisible characters: ${spelling}`);
    if ([this.#key, this.#value.area].map(keepStoredOrder).includes(true))
      hints.push('Right-to-left letters are shown from left to right here, to keep the stored order.');
    if (denied !== undefined) hints.push(`You have no write permission for ${keyText(denied)}.`);
    else if (isLock) hints.push('A key that is named after its lease cannot be renamed.');
    setText(this.#hints, hints.join(' '));
    this.#download.hidden = this.#stored() === null;
    const base = conflict?.base ?? ('change' in state ? state.change.base : this.#base());
    this.#countdown.follow(state.name === 'suspended' ? null : base.lease);
    this.#conflict.draw(conflict, this.#known?.bytes ?? null);
  }

  /** The newest value that the dialog knows. */
  #stored() {
    return this.#state.name === 'conflict' ? this.#state.conflict.base.value : this.#known;
  }

  #prepareDownload() {
    URL.revokeObjectURL(this.#download.href);
    const blob = new Blob([this.#stored()?.bytes ?? ''], { type: 'application/octet-stream' });
    this.#download.href = URL.createObjectURL(blob);
    this.#download.download = this.#openKey().key?.split('/').at(-1) || 'value';
  }

  /** @param {Change} change @param {Element} button @param {string} label */
  #choose(change, button, label) {
    if (change.kind === 'save') this.#submit(button, change.base, label);
    else void this.#carryOut(change);
  }

  /** @param {Conflict} conflict @param {Element} button */
  #abandon({ change, base }, button) {
    if (this.#value.isEdited() && !isAskedTwice(button, 'discard my value')) return;
    // The stored revision and lease belong to this name, so the key is no longer a new one.
    if (this.#item === null && base.value !== null) {
      this.#setItem(change.key);
      enterEditorEntry(change.key);
    } else this.#history.of(this.#item);
    this.#show(base.value);
    this.#value.area.focus();
  }

  /**
   * @param {Element} button asks for the confirmation of a likely mistake
   * @param {Base} base @param {string | null} effect what else the button does, which its question repeats
   */
  #submit(button, base, effect) {
    if (this.#targetKey().key === '') return this.#showMessage('Not saved: enter a name.', 'bad');
    const newName = this.#isRenaming() ? this.#targetKey() : null;
    const isNameNew = this.#state.name === 'editing' && (this.#item === null || newName !== null);
    const doubts = [];
    if (this.#value.breaksJson()) doubts.push({ label: 'invalid JSON', cause: 'the value is not valid JSON' });
    if (isNameNew && this.#key.value.endsWith('/'))
      doubts.push({ label: "under a folder's name", cause: 'the name ends with a slash, like a folder' });
    const question = ['save', ...doubts.map(({ label }) => label), ...(effect === null ? [] : ['and', effect])];
    if (doubts.length > 0 && !isAskedTwice(button, question.join(' ')))
      return this.#showMessage(`Not saved: ${doubts.map(({ cause }) => cause).join(', and ')}.`, 'bad');
    void this.#carryOut({ kind: 'save', key: this.#openKey(), base, bytes: this.#value.bytes(), newName });
  }

  /** @param {Value} old */
  #restore({ bytes, revision, lease }) {
    if (this.#isWriting()) return;
    if (this.#isTyped()) return this.#showOutcome('Not restored: save or discard your changes first.', 'bad');
    // A deleted key has no lease of its own, so the user is asked about that of the old value.
    const base = this.#known === null ? { value: null, lease } : this.#base();
    void this.#carryOut({ kind: 'restore', key: this.#openKey(), base, bytes, revision });
  }

  /** Nothing closes the dialog or changes its key until this ends. @param {Change} change */
  async #carryOut(change) {
    const { running, failed } = wordingOf(change);
    const sentText = this.#value.area.value;
    // The pressed button is about to be disabled or hidden, which would leave the keyboard without a target.
    this.#value.area.focus({ preventScroll: true });
    this.#enter({ name: 'writing', change });
    this.#showOutcome(running);
    let isLoginNeeded = false;
    try {
      const outcome = await applyChange(change, () => {
        this.#enter({ name: 'unknown', change });
        this.#showMessage(
          `${running} The cluster has not confirmed the change yet. Retrying, which applies it only once.`,
        );
      });
      if (outcome.kind === 'conflict') this.#showConflict(outcome.conflict);
      else this.#finish(change, outcome, sentText);
    } catch (error) {
      this.#enter({ name: 'editing' });
      this.#showOutcome(error instanceof UnknownOutcome ? error.message : `${failed}: ${messageOf(error)}`, 'bad');
      isLoginNeeded = codeOf(error) === 'unauthenticated';
    }
    if (isLoginNeeded) this.#listener.needsLogin();
    if (isLoginNeeded || this.#owner !== userName()) this.#suspend();
  }

  /** @param {Conflict} conflict */
  #showConflict(conflict) {
    const { change } = conflict;
    const typed = change.kind === 'save' ? { ...change, bytes: this.#value.bytes() } : change;
    this.#enter({ name: 'conflict', conflict: { ...conflict, change: typed } });
    this.#showCause(conflict);
    if (change.kind !== 'save') this.#conflict.focus();
  }

  /** @param {Conflict} conflict */
  #showCause(conflict) {
    const question = questionOf(conflict);
    if (question !== null) this.#showMessage(question);
    else this.#showMessage(`${wordingOf(conflict.change).failed}: ${causeOf(conflict)}.`, 'bad');
  }

  /**
   * @param {Change} change
   * @param {Exclude<import('./change.js').Outcome, { kind: 'conflict' }>} outcome
   * @param {string} sentText
   */
  #finish(change, outcome, sentText) {
    if (outcome.kind === 'written' && change.kind === 'restore') {
      this.#history.of(this.#item);
      this.#show(outcome.value);
      this.#showOutcome(`restored the value of revision ${change.revision}`, 'good');
    } else if (outcome.kind === 'written' && this.#value.area.value !== sentText) {
      this.#setItem(this.#targetKey());
      enterEditorEntry(this.#item);
      this.#value.markSaved(outcome.value.bytes, sentText);
      this.#setKnown(outcome.value, []);
      this.#enter({ name: 'editing' });
      this.#showMessage(`Saved as revision ${outcome.value.revision}. The text that you typed since is not saved yet.`);
    } else this.#dismiss();
    this.#listener.changed();
    // The next user must not see the line, or its Undo.
    if (this.#owner !== userName()) return;
    if (outcome.kind === 'deleted') reportDeletion({ target: change.key, ...outcome }, this.#listener.changed);
    if (outcome.kind === 'revoked') reportRevocation(change.key, outcome);
  }

  /** @returns {Base} */
  #base() {
    return { value: this.#known, lease: this.#known?.lease ?? null };
  }

  #openKey() {
    return this.#item ?? { key: this.#key.value };
  }

  /** The key that a save writes. */
  #targetKey() {
    return this.#isRenaming() ? { key: this.#key.value } : this.#openKey();
  }

  #isLock() {
    return isLockKey(this.#openKey(), this.#known?.lease);
  }

  #isRenaming() {
    return this.#item !== null && this.#key.value !== editableName(this.#item);
  }

  #isTyped() {
    return this.#value.isEdited() || this.#isRenaming();
  }

  #isWriting() {
    return 'change' in this.#state;
  }

  #leave() {
    if (this.#isWriting()) return;
    if (!this.#isTyped() || isAskedTwice(this.#close, 'discard changes')) this.#dismiss();
  }

  #dismiss() {
    this.#hide();
    leaveEditorEntry();
  }

  /** Uncovers the login form. Without unsaved text, the URL is enough to open the key again. */
  #suspend() {
    if (!this.#isTyped()) return this.#hide();
    this.#history.of(null);
    this.#enter({ name: 'suspended' });
    this.#dialog.close();
  }

  /** Closes the dialog, and forgets its key and value. */
  #hide() {
    this.#setItem(null);
    this.#value.show(new Uint8Array(), false);
    this.#setKnown(null, []);
    this.#enter({ name: 'closed' });
    this.#dialog.close();
  }

  /** A change can start far below the note, in the history. @param {string} text */
  #showOutcome(text, kind = '') {
    this.#showMessage(text, kind);
    this.#note.scrollIntoView({ block: 'nearest' });
  }

  /** @param {string} text */
  #showMessage(text, kind = '') {
    setText(this.#note, text);
    this.#note.className = kind;
  }
}

function wordingOf(/** @type {Change} */ change) {
  return wording[isRelease(change) ? 'release' : change.kind];
}

/** The name as the text of an input. It is empty if an input cannot hold the name exactly. */
function editableName(/** @type {KeyName} */ key) {
  const name = decode(keyBytes(key)) ?? '';
  return /[\r\n\0]/.test(name) ? '' : name;
}

/** @param {Value | null} value @param {boolean} isNew @param {string[]} notes */
function describe(value, isNew, notes) {
  if (value === null) return isNew ? 'Saving does not overwrite an existing key.' : 'This key does not exist.';
  const facts = [`revision ${value.revision}`, sizeText(value.bytes.length)];
  return [...facts, ...notes].join(', ');
}
