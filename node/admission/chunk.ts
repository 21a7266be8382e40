import type { Bytes } from './spliced-bytes.ts';

/** Part of a response that is read only when it is sent (store/read/deferred-pages.ts). */
export type DeferredChunk = { readonly length: number; readonly read: () => Promise<Bytes> };
export type Chunk = Bytes | DeferredChunk;

export function isDeferred(chunk: Chunk): chunk is DeferredChunk {
  return !Buffer.isBuffer(chunk) && 'read' in chunk;
}

export function isInMemory(chunks: readonly Chunk[]): chunks is Bytes[] {
  return !chunks.some(isDeferred);
}
