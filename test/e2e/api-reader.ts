/**
 * Reads objects directly from the API server. Tests poll several times per second, and a kubectl process per poll would
 * overload a small machine.
 */
import { buffer } from 'node:stream/consumers';
import { Connection } from '../../operator/kube/connection.ts';
import { kubeconfigApiServer, kubeconfigFiles } from '../../operator/kube/kubeconfig.ts';

const DEADLINE_MS = 30_000;

export class ApiReader {
  readonly #context: string;
  #connection: Promise<Connection> | null = null;

  constructor(context: string) {
    this.#context = context;
  }

  /**
   * Returns the response body for a path; null if it is not found.
   *
   * @throws {Error} if the request is rejected or gets no response
   */
  async read(path: string): Promise<string | null> {
    this.#connection ??= connect(this.#context);
    const connection = await this.#connection;
    const description = `GET ${path}`;
    const signal = AbortSignal.timeout(DEADLINE_MS);
    const { status, body } = await connection.send({ method: 'GET', path, signal, description });
    const text = (await buffer(body)).toString('utf8');
    if (status === 404) return null;
    if (status >= 300) throw new Error(`${description}: ${status} ${text}`);
    return text;
  }
}

async function connect(context: string): Promise<Connection> {
  return new Connection(await kubeconfigApiServer({ files: kubeconfigFiles(process.env), context }), 'quorate-test');
}
