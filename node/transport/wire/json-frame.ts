/** JSON fields in frames, for infrequent calls. */
import type { BodyReader } from './body-reader.ts';
import { ProtocolError } from './protocol-error.ts';

/**
 * Serializes a value; undefined becomes null. It throws if the value is not serializable, so call it before starting a
 * frame.
 */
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
