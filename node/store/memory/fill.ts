/**
 * Fills memory from the engine while entries are applied. The range cache, the store's size, the key blocks and the
 * usage of each quota all have a fill. One step:
 *
 * 1. Starts to record the changes to a span of keys.
 * 2. Opens a view, and reads a page of the span from it.
 * 3. Merges the page and the recorded changes that the view lacks, without a pause in which a batch could be published.
 *
 * The merged data therefore matches the applied state. The owner cancels a step if it cannot record a change.
 */

import type { Version } from '../engine/layout/row-values.ts';
import { firstPage } from '../engine/sources/row-source.ts';
import type { ReadView, StoreView } from '../engine/store-view.ts';
import { isInSpan, keysOf, type TextSpan } from '../keys/text-span.ts';

export type KeyChange = { readonly keyText: string; readonly revision: number };

/** A page covers its span from the start to this exclusive end. */
type PageEnd = Pick<TextSpan, 'to'>;

export type VersionPage = PageEnd & { readonly versions: readonly Version[] };

export class Fill<Change extends KeyChange> {
  readonly #maxBytes: number;
  #step: { readonly span: TextSpan; readonly changes: Change[]; bytes: number } | null = null;

  /** @param maxBytes a step is canceled if its recorded changes exceed this size */
  constructor(maxBytes: number = Number.POSITIVE_INFINITY) {
    this.#maxBytes = maxBytes;
  }

  /** The keys that are being read, or null between steps. */
  get span(): TextSpan | null {
    return this.#step?.span ?? null;
  }

  /** Call when a change becomes visible to readers. */
  record(change: Change, bytes = 0): void {
    const step = this.#step;
    if (step === null || !isInSpan(step.span, change.keyText)) return;
    step.changes.push(change);
    step.bytes += bytes;
    if (step.bytes > this.#maxBytes) this.cancel();
  }

  cancel(): void {
    this.#step = null;
  }

  /**
   * Returns the merged page, or null if the step was canceled. Calls must not overlap.
   *
   * @param read returns null to cancel the step
   */
  step<Page extends PageEnd>(
    readView: ReadView,
    span: TextSpan,
    read: (view: StoreView) => Promise<Page | null>,
    merge: (page: Page, laterChanges: readonly Change[]) => void,
  ): Promise<Page | null> {
    this.#step = { span, changes: [], bytes: 0 };
    return readView(async (view) => {
      const page = await read(view);
      const step = this.#step;
      this.#step = null;
      if (page === null || step === null) return null;
      const covered = { from: span.from, to: page.to };
      const isMissing = ({ keyText, revision }: Change): boolean =>
        revision > view.revision && isInSpan(covered, keyText);
      merge(page, step.changes.filter(isMissing));
      return page;
    });
  }
}

/** The first versions of a span, without their large values. The page is empty only if the span is. */
export async function readPage(view: StoreView, span: TextSpan, maxRows: number): Promise<VersionPage> {
  return pageOf(span, await firstPage(view.current(), keysOf(span), maxRows));
}

/** @param versions the first versions of the span */
export function pageOf(span: TextSpan, versions: readonly Version[]): VersionPage {
  const last = versions.at(-1);
  return { versions, to: last === undefined ? span.to : `${last.key.toString('latin1')}\0` };
}
