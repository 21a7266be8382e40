/** The editor's text area. It converts between a value's bytes and the text that the user edits. */
import { excerptOf } from '../text/bytes-text.js';
import { isJson, layOut, putTogether } from '../text/json-layout.js';
import { decode, visible } from '../text/visible-text.js';

/** Browsers take seconds to lay out a larger value in a text area, so it is only previewed until the user edits it. */
const largeBytes = 128 * 1024;
const previewBytes = 4096;
/** The start of a JSON object or array. It excludes templates and INI files, such as `{{ name }}` and `[section]`. */
const jsonStart = /^\s*(?:\{\s*(?:["']|\w+\s*:)|\[\s*["{])/;

export class ValueField {
  area;
  /** Only `text` is editable. The others are previews. @type {'text' | 'large' | 'binary'} */
  kind = 'text';
  #shownBytes = new Uint8Array();
  #shownText = '';
  /** The original single-line style of a pretty-printed value. @type {import('../text/json-layout.js').Style | null} */
  #style = null;
  /** A text area turns all line endings into \n, so saving restores the value's own. */
  #lineEnding = '\n';
  #wasJson = false;
  #wasEmpty = true;

  constructor(/** @type {HTMLTextAreaElement} */ area) {
    this.area = area;
  }

  /** Returns notes on how the text differs from the bytes. */
  show(/** @type {Uint8Array<ArrayBuffer>} */ bytes, /** @type {boolean} */ editsLarge) {
    const text = decode(bytes);
    this.#lineEnding = text?.includes('\r\n') ? '\r\n' : '\n';
    // A text area would lose NUL characters and mixed line endings.
    const isText = text !== null && !text.split(this.#lineEnding).some((line) => /[\r\n\0]/.test(line));
    const isLarge = bytes.length > largeBytes;
    const isEditable = isText && (!isLarge || editsLarge);
    const laidOut = isText && !isLarge ? layOut(text) : null;
    this.kind = isEditable ? 'text' : isText ? 'large' : 'binary';
    this.#style = laidOut?.style ?? null;
    this.#wasJson = isText && /^\s*[{[]/.test(text) && isJson(text);
    this.#wasEmpty = bytes.length === 0;
    this.area.value = isEditable ? (laidOut?.text ?? text) : excerptOf(bytes, previewBytes);
    this.#shownBytes = bytes;
    this.#shownText = this.area.value;
    return this.#notes();
  }

  #notes() {
    if (this.kind === 'binary') return ['binary value or mixed line endings, not editable here'];
    const notes = this.#style === null ? [] : ['single-line JSON, formatted for display'];
    if (this.kind === 'large') notes.push('large value, only its start is shown');
    if (visible(this.#shownText) !== this.#shownText) notes.push('has invisible characters, which the history shows');
    if (this.#lineEnding !== '\n') notes.push('CRLF line endings');
    return notes;
  }

  /** Shows the start of the text. The caret goes to the end, unless that is out of view. */
  placeCaret() {
    const { area } = this;
    const isWholeVisible = area.scrollHeight <= area.clientHeight && area.scrollWidth <= area.clientWidth;
    const position = isWholeVisible ? area.value.length : 0;
    area.setSelectionRange(position, position);
    area.scrollTo(0, 0);
  }

  /** Makes a saved value the base of further edits. @param {Uint8Array<ArrayBuffer>} bytes @param {string} text */
  markSaved(bytes, text) {
    this.#shownBytes = bytes;
    this.#shownText = text;
  }

  isEdited() {
    return this.area.value !== this.#shownText;
  }

  /** Whether the value was JSON, or is new and starts like JSON. */
  #shouldBeJson() {
    return this.#wasJson || (this.#wasEmpty && jsonStart.test(this.area.value));
  }

  /** Whether the value should be JSON, and is small enough to validate on every keystroke. */
  isValidatedLive() {
    return this.#shouldBeJson() && this.area.value.length <= largeBytes;
  }

  breaksJson() {
    return this.#shouldBeJson() && this.isEdited() && !isJson(this.area.value);
  }

  /** The value to save. An unedited value keeps its bytes, because the text may be only a preview. */
  bytes() {
    if (!this.isEdited()) return this.#shownBytes;
    return new TextEncoder().encode((this.#inOneLine() ?? this.area.value).replaceAll('\n', this.#lineEnding));
  }

  isSavedInOneLine() {
    return this.#style !== null && (!this.isEdited() || this.#inOneLine() !== null);
  }

  /** The edited text in the value's single-line style. Null without one, or if the user has changed only the layout. */
  #inOneLine() {
    if (this.#style === null) return null;
    const line = putTogether(this.area.value, this.#style);
    return line === putTogether(this.#shownText, this.#style) ? null : line;
  }
}
