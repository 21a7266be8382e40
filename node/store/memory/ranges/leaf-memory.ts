/** Allocates the buffers of the range cache's leaves, and counts their memory. */

/**
 * The spare capacity of a new buffer. With this share, a put moves four records on average. The limit applies to leaves
 * of larger values, where copying costs little compared with the rest of a put.
 */
const SLACK = { share: 1 / 4, maxBytes: 12 << 10 };
/** A buffer is reused only if it has about as much spare capacity as a new one. */
const REUSED_SLACK = { min: 0.6, max: 1.6 };
const MIN_CAPACITY_BYTES = 256;
/** Only a full collection would free the buffer that a leaf has outgrown, so a few wait for other leaves. */
const MAX_SPARE = { buffers: 32, bytesEach: 160 << 10, budgetShare: 1 / 16 };

export class LeafMemory {
  /** The memory of all leaves that the cache or a reader still holds. */
  bytes = 0;
  /** Oldest first. */
  readonly #spare: Buffer[] = [];
  #maxSpareBuffers = 0;

  /** The spare buffers are outside the cache's budget, so they must shrink with it. */
  resize(budgetBytes: number): void {
    const buffers = Math.ceil((MAX_SPARE.budgetShare * budgetBytes) / MAX_SPARE.bytesEach);
    this.#maxSpareBuffers = Math.min(MAX_SPARE.buffers, buffers);
    this.#spare.splice(0, this.#spare.length - this.#maxSpareBuffers);
  }

  /** Avoids Node's pool, whose slabs would pin other data. */
  allocate(liveBytes: number): Buffer {
    const at = this.#spare.findLastIndex((buffer) => isReusable(buffer, liveBytes));
    if (at !== -1) return this.#spare.splice(at, 1)[0]!;
    return Buffer.allocUnsafeSlow(Math.max(MIN_CAPACITY_BYTES, Math.ceil(liveBytes + slackBytes(liveBytes))));
  }

  /** @param buffer will be overwritten, so no view of it may exist */
  recycle(buffer: Buffer): void {
    if (buffer.length > MAX_SPARE.bytesEach) return;
    if (this.#spare.push(buffer) > this.#maxSpareBuffers) this.#spare.shift();
  }
}

export function isReusable({ length }: Buffer, liveBytes: number): boolean {
  const slack = (length - liveBytes) / slackBytes(liveBytes);
  return slack >= REUSED_SLACK.min && slack <= REUSED_SLACK.max;
}

/** Whether deletes have left so much of the buffer unused that a smaller one is worth a copy. */
export function isOversized({ length }: Buffer, liveBytes: number): boolean {
  return length > Math.max(2 * MIN_CAPACITY_BYTES, liveBytes + slackBytes(liveBytes) / SLACK.share);
}

function slackBytes(liveBytes: number): number {
  return Math.min(SLACK.share * liveBytes, SLACK.maxBytes);
}
