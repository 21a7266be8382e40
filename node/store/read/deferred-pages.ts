/**
 * Serves a result that is too large to hold. A gRPC message starts with its length, so the read first encodes each page
 * only to measure it. The page is read again, from the same view, when the client is ready for it.
 */

import type { DeferredChunk } from '../../admission/chunk.ts';
import { LimitError } from '../../admission/limit-error.ts';
import type { Pacer } from '../../admission/pacer.ts';
import type { Bytes } from '../../admission/spliced-bytes.ts';
import { invariant } from '../commands/errors.ts';
import type { EncodedPage, Range } from '../commands/types.ts';
import type { EngineReader } from '../engine/engine.ts';
import type { Version } from '../engine/layout/row-values.ts';
import type { HeldView, StoreView } from '../engine/store-view.ts';
import { keyAfter } from '../keys/key-range.ts';
import type { EncodeItems } from './encoded-pages.ts';
import { pacedRead } from './paced-read.ts';
import { loadItems } from './result-items.ts';
import { pack, unpack } from './sorted-run.ts';
import { visitSelected } from './sorted-selection.ts';
import { type ListCaches, sourceFor } from './source-for.ts';

/** Protobuf's limit for one message, less space for the other fields. etcd has the same limit. */
const MAX_RESPONSE_BYTES = 2 ** 31 - 2 ** 20;
/** The memory of a page's objects and closures. */
const PAGE_OVERHEAD_BYTES = 1024;

/** Finds the versions of a page again. */
type Bookmark = { readonly sizeBytes: number; versionsIn(view: StoreView, caches: ListCaches): Promise<Version[]> };

export class DeferredPages {
  readonly #view: StoreView;
  readonly #caches: ListCaches;
  readonly #request: Pacer;
  readonly #encode: EncodeItems;
  #responseBytes = 0;
  /** The memory that the deferred pages need until the request ends. */
  #heldBytes = 0;
  #lastRead: Promise<void> = Promise.resolve();

  constructor({ view, release }: HeldView, caches: ListCaches, request: Pacer, encode: EncodeItems) {
    this.#view = view;
    this.#caches = caches;
    this.#request = request;
    this.#encode = encode;
    request.onEnd(() => void this.#lastRead.then(release));
  }

  /** Runs the read that calls `defer`. */
  measure<T>(read: (view: StoreView) => Promise<T>): Promise<T> {
    const attempt = (view: StoreView): Promise<T> => {
      this.#heldBytes = this.#responseBytes = 0;
      return read(view);
    };
    return this.#read(attempt, () => this.#heldBytes);
  }

  /** Replaces the encoded page of these versions. @throws LimitError */
  defer(reader: EngineReader, range: Range, versions: readonly Version[], page: EncodedPage): EncodedPage {
    this.#responseBytes += page.bytes.length;
    if (this.#responseBytes > MAX_RESPONSE_BYTES) {
      const message = 'the response would exceed 2 GiB: paginate the range, or use RangeStream';
      throw new LimitError('too_large', message, 'request_size');
    }
    const isInKeyOrder = range.sort === null || range.sort.target === 'Key';
    const bookmark = isInKeyOrder ? spanBookmark(range, versions[0]!.key, page.lastKey) : listBookmark(versions);
    const heldBytes = PAGE_OVERHEAD_BYTES + bookmark.sizeBytes + page.lastKey.length;
    this.#heldBytes += heldBytes;
    reader.retain?.(heldBytes);
    return { ...page, bytes: this.#chunkOf(bookmark, range.keysOnly, page.bytes.length) };
  }

  /** Reads must not overlap. They fail once the request has ended. */
  #read<T>(read: (view: StoreView) => Promise<T>, heldBytesOf: (result: T) => number): Promise<T> {
    const reading = pacedRead(this.#request, (wrap) => read(this.#view.through(wrap)), heldBytesOf);
    this.#lastRead = reading.then(ignore, ignore);
    return reading;
  }

  /** A separate method, so that its closures cannot keep the versions alive. */
  #chunkOf(bookmark: Bookmark, keysOnly: boolean, length: number): DeferredChunk {
    const encodeAgain = async (view: StoreView): Promise<Bytes> => {
      const items = await loadItems(view.reader, await bookmark.versionsIn(view, this.#caches), keysOnly);
      const bytes = this.#encode(items, keysOnly ? 'Keys' : 'KeyValues');
      invariant(bytes.length === length, () => `a page of ${length} bytes has ${bytes.length} when it is read again`);
      return bytes;
    };
    return { length, read: () => this.#read(encodeAgain, () => length) };
  }
}

/** A page in key order is all that the read selects between two keys. */
function spanBookmark(range: Range, firstKey: Buffer, lastKey: Buffer): Bookmark {
  const [low, high] = range.sort?.descending ? [lastKey, firstKey] : [firstKey, lastKey];
  const span = {
    ...range,
    key: Buffer.from(low),
    rangeEnd: keyAfter(high),
    limit: null,
    maxBytes: Number.POSITIVE_INFINITY,
  };
  return {
    sizeBytes: low.length + high.length,
    async versionsIn(view, caches) {
      const found: Version[] = [];
      using holds = new DisposableStack();
      const { source } = await sourceFor(span, { kind: 'View', view }, caches, holds);
      await visitSelected(source, span, (page) => void found.push(...page));
      return found;
    },
  };
}

function listBookmark(versions: readonly Version[]): Bookmark {
  const packed = pack(versions, () => false);
  return { sizeBytes: packed.length, versionsIn: async () => unpack(packed) };
}

function ignore(): void {}
