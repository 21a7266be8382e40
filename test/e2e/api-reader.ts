/**
 * Reads objects directly from the API server. Tests poll several times per second, and a kubectl process per poll would
 * overload a small machine.
 */
import { text } from 'node:stream/consumers';
import { HttpKubeApi } from '../../operator/kube/api.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import { kubeconfigApiServer, kubeconfigFiles } from '../../operator/kube/kubeconfig.ts';
import { systemClock } from '../../platform/runtime/clock.ts';

const DEADLINE_MS = 30_000;

export class ApiReader {
  readonly #context: string;
  #api: Promise<HttpKubeApi> | null = null;

  constructor(context: string) {
    this.#context = context;
  }

  /**
   * Returns the response body for a path; null if it is not found.
   *
   * @throws {Error} if the request is rejected or gets no response
   */
  async read(path: string): Promise<string | null> {
    this.#api ??= connect(this.#context);
    const { requests } = await this.#api;
    try {
      const signal = AbortSignal.timeout(DEADLINE_MS);
      return await text(requests.stream({ verb: 'GET', kind: path, method: 'GET', path }, signal));
    } catch (error) {
      if (isKubeError(error, 'NotFound', 'KindNotServed')) return null;
      throw error;
    }
  }
}

async function connect(context: string): Promise<HttpKubeApi> {
  const server = await kubeconfigApiServer({ files: kubeconfigFiles(process.env), context });
  const rate = { perSecond: 1000, burst: 1000 };
  return new HttpKubeApi({ server, clock: systemClock, userAgent: 'quorate-test', rate });
}
