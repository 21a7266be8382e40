/** Reads response bodies. The readers call `onData` as the parts of a body arrive. */
import { apiHeaders } from '../api/headers.ts';

const utf8 = new TextDecoder();

export async function readBytes(response: Response, onData: () => void): Promise<Uint8Array> {
  if (!hasWebStream(response)) return new Uint8Array(await response.arrayBuffer());
  const reader = response.body!.getReader();
  const parts: Uint8Array[] = [];
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    parts.push(next.value);
    onData();
  }
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const part of parts) {
    bytes.set(part, offset);
    offset += part.length;
  }
  return bytes;
}

export async function readJson(response: Response, onData: () => void): Promise<unknown> {
  return hasWebStream(response) ? JSON.parse(utf8.decode(await readBytes(response, onData))) : response.json();
}

/** Neither sign is enough alone: a proxy may label a stored value as HTML, or remove headers that it does not know. */
export function isWebPage({ headers }: Response): boolean {
  return /^text\/html\b/i.test(headers.get('content-type') ?? '') && !headers.get(apiHeaders.version);
}

/** Frees the connection of a response that will not be read. */
export function discardBody(response: Response): void {
  void (hasWebStream(response) ? response.body!.cancel() : response.arrayBuffer()).catch(() => undefined);
}

/** A custom `fetch`, such as node-fetch, may return another kind of body. */
function hasWebStream({ body }: Response): boolean {
  return typeof body?.getReader === 'function';
}
