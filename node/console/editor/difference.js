/** Shows the difference between two values. Its element is `aria-busy` while a comparison runs. */
import { element } from '../page/dom.js';
import { count } from '../text/numbers.js';

/** @typedef {{ title: string, older: Uint8Array, newer: Uint8Array, origin?: Uint8Array | null }} Comparison */

export class Difference {
  #target;
  #drawn;
  /** @type {Worker | null} */
  #worker = null;
  /** @type {Comparison | null} */
  #running = null;
  /** Only the newest request waits, so that fast typing builds no backlog. @type {Comparison | null} */
  #waiting = null;

  /** @param {HTMLElement} target @param {() => void} drawn */
  constructor(target, drawn) {
    this.#target = target;
    this.#drawn = drawn;
  }

  /** The previous difference stays until this one is ready. @param {Comparison} comparison */
  show(comparison) {
    if (!this.#target.hasChildNodes()) this.#target.append(note('comparing …'));
    this.#waiting = comparison;
    if (this.#running === null) this.#runNext();
  }

  clear() {
    if (this.#running !== null) this.#stopWorker();
    this.#waiting = null;
    this.#runNext();
    this.#target.replaceChildren();
  }

  #runNext() {
    this.#running = this.#waiting;
    this.#waiting = null;
    this.#target.ariaBusy = String(this.#running !== null);
    if (this.#running === null) return;
    this.#worker ??= this.#startWorker();
    this.#worker.postMessage(this.#running);
  }

  #startWorker() {
    const worker = new Worker(new URL('compare-worker.js', import.meta.url), { type: 'module' });
    worker.addEventListener('message', ({ data: changes }) => {
      if (worker === this.#worker) this.#finish(drawChanges(this.#running?.title ?? '', changes));
    });
    worker.addEventListener('error', () => {
      if (worker !== this.#worker) return;
      this.#stopWorker();
      this.#finish([note('The values could not be compared. Download the stored value to compare it yourself.')]);
    });
    return worker;
  }

  #stopWorker() {
    this.#worker?.terminate();
    this.#worker = null;
  }

  /** @param {Node[]} nodes */
  #finish(nodes) {
    this.#target.replaceChildren(...nodes);
    this.#runNext();
    this.#drawn();
  }
}

/** @param {string} title @param {import('../text/compare.js').Changes | null} changes */
function drawChanges(title, changes) {
  if (changes === null) return [note(`${title}: the values differ in too many lines to compare them here`)];
  if (changes.count === 0) return [note(`${title}: no difference`)];
  const drawn = element('pre', { class: 'difference' });
  for (const line of changes.lines) {
    const name = { '-': 'del', '+': 'ins' }[line[0] ?? ''] ?? 'div';
    drawn.append(element(name, /^[-+ …]/.test(line) ? {} : { class: 'heading' }, line));
  }
  const theirs = changes.theirCount === 0 ? '' : `, ${count(changes.theirCount)} by another client`;
  const total = `${count(changes.count)} ${changes.count === 1 ? 'change' : 'changes'}${theirs}`;
  return [note(`${title}: `, element('strong', {}, total)), drawn];
}

function note(/** @type {(Node | string)[]} */ ...content) {
  return element('div', { class: 'note' }, ...content);
}
