/** Measures load only while an administrator asks for it, so that requests pay nothing at other times. */
import type { Admission } from '../admission/admission.ts';
import { LimitError } from '../admission/limit-error.ts';
import { LoadSample, type SampledLoad } from './load-sample.ts';

const MAX_CONCURRENT_SAMPLES = 8;

export class LoadSampler {
  readonly #admission: Admission;
  #samples: readonly LoadSample[] = [];

  constructor(admission: Admission) {
    this.#admission = admission;
    admission.onRequestEnd((request) => {
      for (const sample of this.#samples) sample.count(request);
    });
  }

  /** Measures until `wait` resolves. @throws RequestError */
  async measure(
    { depth, limit }: { readonly depth: number; readonly limit: number },
    wait: () => Promise<void>,
  ): Promise<SampledLoad> {
    if (this.#samples.length >= MAX_CONCURRENT_SAMPLES) {
      throw new LimitError(
        'overloaded',
        `${MAX_CONCURRENT_SAMPLES} load measurements are already running: retry later`,
        'diagnostics',
      );
    }
    const sample = new LoadSample(this.#admission, depth);
    this.#samples = [...this.#samples, sample];
    try {
      await wait();
      return sample.finish(limit);
    } finally {
      this.#samples = this.#samples.filter((other) => other !== sample);
    }
  }
}
