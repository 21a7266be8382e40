/** Keys, ranges and events, as pure values. */

export { deletionOf } from './key-event.ts';
export { coversAllKeys, isEmpty, isOpenEnded, keyAfter, keysWithPrefix, prefixOf, rangeAfter } from './key-range.ts';
