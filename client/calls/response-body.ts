/** Reads response bodies. The readers call `onData` as the parts of a body arrive. */

const utf8 = new TextDecoder();

/** The key of a method that reads a whole body without a web stream, which is expensive to create. */
export const READ_PARTS: unique symbol = Symbol('read parts');
export type PartsReader = { [READ_PARTS](onPart: (part: Uint8Array) => void): Promise<void> };

/** The result may be part of a much larger buffer, so copy what you keep. */
export async function readBytes(response: Response, onData: () => void): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  await readParts(response, (part) => {
    parts.push(part);
    onData();
  });
  return parts.length === 1 ? parts[0]! : concatenate(parts);
}

export function concatenate(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const part of parts) {
    bytes.set(part, offset);
    offset += part.length;
  }
  return bytes;
}

export async function readJson(response: Response, onData: () => void): Promise<unknown> {
  return hasParts(response) ? JSON.parse(utf8.decode(await readBytes(response, onData))) : response.json();
}

function hasParts(response: Response): boolean {
  return READ_PARTS in response || hasWebStream(response);
}

export async function readParts(response: Response, onPart: (part: Uint8Array) => void): Promise<void> {
  if (READ_PARTS in response) return (response as PartsReader)[READ_PARTS](onPart);
  if (!hasWebStream(response)) return onPart(new Uint8Array(await response.arrayBuffer()));
  const reader = response.body!.getReader();
  for (let next = await reader.read(); !next.done; next = await reader.read()) onPart(next.value);
}

/** Frees the connection of a response that will not be read. */
export function discardBody(response: Response): void {
  void (hasWebStream(response) ? response.body!.cancel() : response.arrayBuffer()).catch(() => undefined);
}

/** A custom `fetch`, such as node-fetch, may return another kind of body. */
function hasWebStream({ body }: Response): boolean {
  return typeof body?.getReader === 'function';
}
