/** Delivers events to watches. */

export { DeliveryLoop } from './delivery-loop.ts';
export { nextBatch } from './next-batch.ts';
