/** Encodes the request of a batch, and decodes its response (api/batch.ts). */

import type { ApiBatchCall, ApiBatchResult } from '../api/batch.ts';
import { concatenate } from './response-body.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const NEWLINE = 0x0a;

export function encodeFrame(calls: readonly ApiBatchCall[], bodies: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  return concatenate([encoder.encode(`${JSON.stringify(calls)}\n`), ...bodies]);
}

/** Reports each result as soon as its last byte has arrived. */
export class FrameReader {
  readonly #onResult: (result: ApiBatchResult, body: Uint8Array) => void;
  #unread: Uint8Array = new Uint8Array();
  /** The current frame's results whose bodies have not arrived, last first. */
  #expected: ApiBatchResult[] = [];

  constructor(onResult: (result: ApiBatchResult, body: Uint8Array) => void) {
    this.#onResult = onResult;
  }

  push(part: Uint8Array): void {
    const bytes = this.#unread.length === 0 ? part : concatenate([this.#unread, part]);
    let start = 0;
    for (;;) {
      const result = this.#expected.at(-1);
      const end = result === undefined ? bytes.indexOf(NEWLINE, start) + 1 || Infinity : start + result.body_bytes;
      if (!(end <= bytes.length)) break;
      const piece = bytes.subarray(start, end);
      if (result === undefined) this.#expected = (JSON.parse(decoder.decode(piece)) as ApiBatchResult[]).reverse();
      else this.#onResult(this.#expected.pop()!, piece);
      start = end;
    }
    this.#unread = bytes.subarray(start);
  }
}
