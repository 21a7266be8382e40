/** Frame checks that are independent of stream state (RFC 9113, section 6). All of them throw ConnectionError. */
import { ConnectionError } from './errors.ts';
import type { Frame } from './frame-reader.ts';
import { ErrorCode } from './protocol.ts';

export function assertOnStream({ streamId }: Frame): void {
  if (streamId === 0) throw new ConnectionError(ErrorCode.ProtocolError, 'stream frame with stream ID 0');
}

export function assertOnConnection({ streamId }: Frame): void {
  if (streamId !== 0) throw new ConnectionError(ErrorCode.ProtocolError, 'connection frame with a nonzero stream ID');
}

export function assertSize({ start, end }: Frame, size: number): void {
  if (end - start !== size) throw new ConnectionError(ErrorCode.FrameSizeError, `invalid frame size ${end - start}`);
}
