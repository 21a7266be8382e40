/** Part of a response that is read only when it is sent (store/reads/deferred-pages.ts). */
export type DeferredChunk = { readonly length: number; readonly read: () => Promise<Buffer> };
export type Chunk = Buffer | DeferredChunk;

export function isInMemory(chunks: readonly Chunk[]): chunks is Buffer[] {
  return chunks.every(Buffer.isBuffer);
}
