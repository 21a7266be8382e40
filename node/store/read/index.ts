/** Serves ranges from memory or from a view, in pages that take turns. */

export { chunksOf, type EncodeItems, encodePage, extentOf, pagesOf, totalBytes } from './encoded-pages.ts';
