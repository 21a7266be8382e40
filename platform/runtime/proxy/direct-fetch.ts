import type { Agent, RequestInit } from 'undici';
import { hasProxyVariable } from './variables.ts';

let dispatcher: Agent | undefined;

/** A `fetch` that never uses a proxy. The global one does with `NODE_USE_ENV_PROXY=1`, even for loopback. */
export const directFetch: typeof fetch = (url, init) =>
  // A second copy of undici costs startup time and memory, so it loads only if there is a proxy to avoid.
  hasProxyVariable() ? fetchWithOwnAgent(url as string, init as unknown as RequestInit) : fetch(url, init);

async function fetchWithOwnAgent(url: string, init: RequestInit): Promise<Response> {
  const undici = await import('undici');
  dispatcher ??= new undici.Agent();
  // Node's types and undici's both declare Response, and TypeScript treats the declarations as incompatible.
  return (await undici.fetch(url, { ...init, dispatcher })) as unknown as Response;
}
