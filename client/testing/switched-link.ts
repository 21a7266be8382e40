/** A client's link to its cluster, which a test can cut, or lead to another cluster at the same address. */
import { type Client, createClient } from '../client.ts';
import type { ClientOptions } from '../options.ts';

/** A member's URL, a response to every request, or an outage. */
type Target = string | (() => Response) | null;

export class SwitchedLink {
  readonly client: Client;
  #target: Target;
  #switched = new AbortController();

  constructor(url: string, options: Partial<ClientOptions> = {}) {
    this.#target = url;
    const send: typeof fetch = async (input, init) => {
      const target = this.#target;
      if (target === null) throw new Error('the link is cut');
      if (typeof target === 'function') return target();
      const switched = this.#switched.signal;
      const signal = AbortSignal.any([switched, init!.signal!]);
      const response = await (options.fetch ?? fetch)((input as string).replace(url, target), { ...init, signal });
      if (!response.headers.get('content-type')?.startsWith('text/event-stream')) return response;
      // `fetch` no longer aborts a body once the garbage collector has taken its request.
      const body = response.body!.pipeThrough(new TransformStream(), { signal: switched });
      return new Response(body, { headers: [...response.headers] });
    };
    this.client = createClient({ ...options, endpoints: [url], fetch: send });
  }

  /** Also breaks the open connections. */
  switchTo(target: Target): void {
    this.#target = target;
    this.#switched.abort();
    this.#switched = new AbortController();
  }
}

export function rejectLogin(): Response {
  return Response.json({ error: { code: 'unauthenticated', message: 'wrong password' } }, { status: 401 });
}
