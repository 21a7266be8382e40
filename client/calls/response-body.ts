/** Reads a whole response body, and calls `onData` as its parts arrive. */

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

/** A custom `fetch`, such as node-fetch, may return another kind of body. */
function hasWebStream({ body }: Response): boolean {
  return typeof body?.getReader === 'function';
}
