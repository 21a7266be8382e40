/** Strips padding and priority fields from a frame's payload (RFC 9113, sections 6.1 and 6.2). */
import { ConnectionError } from './errors.ts';
import type { Frame } from './frame-reader.ts';
import { ErrorCode, Flag } from './protocol.ts';

export const PRIORITY_BYTES = 5;

/**
 * Adjusts the frame's `start` and `end` to exclude its padding.
 * @throws ConnectionError
 */
export function stripPadding(frame: Frame): void {
  if ((frame.flags & Flag.Padded) === 0) return;
  if (frame.end === frame.start)
    throw new ConnectionError(ErrorCode.FrameSizeError, 'frame too short for the pad length');
  const padding = frame.bytes[frame.start]!;
  frame.start += 1;
  frame.end -= padding;
  if (frame.end < frame.start) throw new ConnectionError(ErrorCode.ProtocolError, 'padding exceeds the frame size');
}

/**
 * Strips the priority fields, and returns the stream dependency or null if there is none. The caller needs it because a
 * self-dependency is still an error (RFC 7540, section 5.3.1).
 * @throws ConnectionError
 */
export function stripPriority(frame: Frame): number | null {
  if ((frame.flags & Flag.Priority) === 0) return null;
  if (frame.end - frame.start < PRIORITY_BYTES) {
    throw new ConnectionError(ErrorCode.FrameSizeError, 'frame too short for the priority fields');
  }
  const dependency = frame.bytes.readUInt32BE(frame.start) & 0x7fffffff;
  frame.start += PRIORITY_BYTES;
  return dependency;
}
