/** A `fetch` with a limited number of connections per member, like a browser's. Other requests wait in a queue. */
import { Agent as HttpAgent } from 'node:http';
import type { TestContext } from 'node:test';
import { Agent, fetch, type RequestInit } from 'undici';
import { AGENT_OPTIONS } from '../node/agent.ts';
import { type ClientInit, sendRequest } from '../node/send-request.ts';
import { toResponse } from '../node/to-response.ts';
import { usesNodeFetch } from './transport.ts';

export function pooledFetch(t: TestContext, connections: number): typeof globalThis.fetch {
  if (usesNodeFetch) return pooledNodeFetch(t, connections);
  const dispatcher = new Agent({ connections });
  t.after(() => dispatcher.destroy());
  const send = (url: string, init: RequestInit) => fetch(url, { ...init, dispatcher });
  return send as unknown as typeof globalThis.fetch;
}

function pooledNodeFetch(t: TestContext, connections: number): typeof globalThis.fetch {
  const agent = new HttpAgent({ ...AGENT_OPTIONS, maxSockets: connections });
  t.after(() => agent.destroy());
  const send = async (url: string, init: ClientInit) =>
    toResponse(url, init, await sendRequest(new URL(url), init, agent, {}));
  return send as typeof globalThis.fetch;
}
