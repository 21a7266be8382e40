/** A `fetch` with a limited number of connections per member, like a browser's. Other requests wait in a queue. */
import type { TestContext } from 'node:test';
import { Agent, fetch, type RequestInit } from 'undici';

export function pooledFetch(t: TestContext, connections: number): typeof globalThis.fetch {
  const dispatcher = new Agent({ connections });
  t.after(() => dispatcher.destroy());
  const send = (url: string, init: RequestInit) => fetch(url, { ...init, dispatcher });
  return send as unknown as typeof globalThis.fetch;
}
