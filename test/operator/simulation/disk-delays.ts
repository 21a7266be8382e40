/** Models the ordinary delays of healthy disks: a disk takes time to follow its pod, and its device may appear late. */

const MOVES_MS = [10_000, 20_000, 40_000];

type Delay = { readonly step: 'Attach' | 'Mount'; readonly durationMs: number; endMs?: number };

export class DiskDelays {
  /** The probability of a mount error for a disk that has moved to another node, and for one that has not. */
  mountErrorRates = { moved: 0.5, stayed: 0 };
  /** By default, short enough for the trial of a single voter. */
  mountErrorMs = 20_000;
  readonly #random: () => number;
  readonly #nowMs: () => number;
  /** By the UID of the pod. */
  readonly #delays = new Map<string, readonly Delay[]>();
  #nextEndMs = Number.POSITIVE_INFINITY;

  constructor(random: () => number, nowMs: () => number) {
    this.#random = random;
    this.#nowMs = nowMs;
  }

  /** Whether a pod waited for its disk in the last step of the world. */
  get isAnyPending(): boolean {
    return this.#nextEndMs !== Number.POSITIVE_INFINITY;
  }

  /** Whether such a wait has ended since. */
  get isAnyOver(): boolean {
    return this.#nowMs() >= this.#nextEndMs;
  }

  beginStep(): void {
    this.#nextEndMs = Number.POSITIVE_INFINITY;
  }

  /**
   * @param movingForMs how long the disk has already been free to move, if that began during a jump of the clock
   * @returns the step that the pod still waits for, or null
   */
  advance(podUid: string, hasMoved: boolean, movingForMs: number): Delay['step'] | null {
    const delays = this.#delays.get(podUid) ?? this.#draw(hasMoved);
    this.#delays.set(podUid, delays);
    for (const delay of delays) {
      delay.endMs ??= this.#nowMs() + delay.durationMs - (delay.step === 'Attach' ? movingForMs : 0);
      if (this.#nowMs() >= delay.endMs) continue;
      this.#nextEndMs = Math.min(this.#nextEndMs, delay.endMs);
      return delay.step;
    }
    return null;
  }

  #draw(hasMoved: boolean): readonly Delay[] {
    const hasError = this.#random() < this.mountErrorRates[hasMoved ? 'moved' : 'stayed'];
    return [
      { step: 'Attach', durationMs: hasMoved ? MOVES_MS[Math.floor(this.#random() * MOVES_MS.length)]! : 0 },
      { step: 'Mount', durationMs: hasError ? this.mountErrorMs : 0 },
    ];
  }
}
