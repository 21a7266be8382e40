/** The part of `fetch` that pod-fetch.ts needs. The web streams of a full `fetch` cost more than the request itself. */
import { pipeline, type Readable, type Transform } from 'node:stream';
import { constants, createBrotliDecompress, createUnzip, createZstdDecompress } from 'node:zlib';
import type { Dispatcher } from 'undici';

export type BasicResponse = Pick<Response, 'status' | 'headers'> & {
  /** Decompressed. Aborting the request or leaving the iteration releases the connection. */
  readonly body: AsyncIterable<Uint8Array> | null;
};

/** The global `fetch` also has this type. */
export type BasicFetch = (url: string, init: RequestInit) => Promise<BasicResponse>;

const REDIRECT_STATUSES: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

const unzip = (): Transform => createUnzip({ finishFlush: constants.Z_SYNC_FLUSH });

/** Requests decline compression, but a service mesh may still apply it. `finishFlush` accepts an empty body. */
const DECOMPRESSORS = new Map<string, () => Transform>([
  ['gzip', unzip],
  ['x-gzip', unzip],
  ['deflate', unzip],
  ['br', () => createBrotliDecompress({ finishFlush: constants.BROTLI_OPERATION_FLUSH })],
  ['zstd', createZstdDecompress],
]);
/** Each decompressor allocates a window. `fetch` has the same limit. */
const MAX_ENCODINGS = 5;

/** Always behaves as `fetch` does with `redirect: 'error'` and `cache: 'no-store'`. */
export function basicFetch(dispatcher: Dispatcher): BasicFetch {
  return async (url, init) => {
    const { statusCode: status, headers: fields, body } = await sendRequest(dispatcher, url, init);
    // A failure must not end the process while the body has no reader. A later reader still gets the error.
    body.on('error', () => {});
    if (REDIRECT_STATUSES.has(status)) {
      body.destroy();
      throw new Error(`the pod responded with a redirect (HTTP ${status}): check its image and sidecars`);
    }
    const headers = new Headers();
    for (const name in fields) headers.set(name, String(fields[name]));
    return { status, headers, body: decompress(body, headers) };
  };
}

function sendRequest(dispatcher: Dispatcher, url: string, init: RequestInit): Promise<Dispatcher.ResponseData> {
  const { method = 'GET', body, signal } = init;
  signal?.throwIfAborted();
  const { origin, pathname, search } = new URL(url);
  const headers = new Headers(init.headers);
  headers.set('cache-control', 'no-cache');
  headers.set('accept-encoding', 'identity'); // without this header, a proxy may choose any encoding
  // A service mesh may filter requests by these defaults of `fetch`.
  headers.set('user-agent', 'undici');
  if (!headers.has('accept')) headers.set('accept', '*/*');
  const options = { origin, path: pathname + search, method, headers, body, signal } as Dispatcher.RequestOptions;
  const { promise, resolve, reject } = Promise.withResolvers<Dispatcher.ResponseData>();
  // undici reports an abort only after it has connected, or failed to.
  const abort = (): void => reject(signal?.reason);
  signal?.addEventListener('abort', abort);
  dispatcher.request(options).then(resolve, reject);
  return promise.finally(() => signal?.removeEventListener('abort', abort));
}

function decompress(body: Readable, headers: Headers): Readable {
  const encodings = headers.get('content-encoding')?.toLowerCase().split(',') ?? [];
  if (encodings.length > MAX_ENCODINGS) {
    body.destroy();
    throw new Error(`the pod responded with ${encodings.length} content encodings: check its image and sidecars`);
  }
  return encodings.reduceRight((encoded, encoding) => {
    const decompressor = DECOMPRESSORS.get(encoding.trim())?.();
    return decompressor === undefined ? encoded : pipeline(encoded, decompressor, () => {}); // the reader gets the error
  }, body);
}
