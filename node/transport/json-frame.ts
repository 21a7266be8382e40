/** JSON within frames, for calls that are rare. */
import type { BodyReader } from './body-reader.ts';
import { ProtocolError } from './protocol-error.ts';

/** The value as JSON; undefined becomes null. It throws for what JSON cannot say, so call it before a frame begins. */
export function jsonText(value: unknown): string {
  return JSON.stringify(value ?? null);
}

export function readJson(reader: BodyReader): unknown {
  const text = reader.text();
  try {
    return JSON.parse(text) as unknown;
  } catch {
    throw new ProtocolError('a frame contains invalid JSON');
  }
}
