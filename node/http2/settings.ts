/** Parses the client's SETTINGS and encodes the server's (RFC 9113, section 6.5). */
import { ConnectionError } from './errors.ts';
import { ErrorCode, MAX_WINDOW_BYTES, Setting } from './protocol.ts';

const ENTRY_BYTES = 6;

/** The changes that one SETTINGS frame makes. */
export type SettingsChange = {
  readonly headerTableBytes?: number;
  readonly initialWindowBytes?: number;
};

/** @throws ConnectionError */
export function parseSettings(bytes: Buffer, start: number, end: number): SettingsChange {
  if ((end - start) % ENTRY_BYTES !== 0) {
    throw new ConnectionError(ErrorCode.FrameSizeError, `invalid SETTINGS frame size ${end - start}`);
  }
  const change: { -readonly [key in keyof SettingsChange]: SettingsChange[key] } = {};
  for (let at = start; at < end; at += ENTRY_BYTES) {
    const value = bytes.readUInt32BE(at + 2);
    switch (bytes.readUInt16BE(at)) {
      case Setting.HeaderTableSize:
        // Use the lowest size in the frame, because the peer has evicted everything above it (RFC 7541, section 4.2).
        change.headerTableBytes = Math.min(value, change.headerTableBytes ?? value);
        break;
      case Setting.EnablePush:
        if (value > 1) throw new ConnectionError(ErrorCode.ProtocolError, `invalid ENABLE_PUSH ${value}`);
        break;
      case Setting.InitialWindowSize:
        if (value > MAX_WINDOW_BYTES) {
          throw new ConnectionError(ErrorCode.FlowControlError, `invalid INITIAL_WINDOW_SIZE ${value}`);
        }
        change.initialWindowBytes = value;
        break;
      case Setting.MaxFrameSize:
        if (value < 1 << 14 || value >= 1 << 24) {
          throw new ConnectionError(ErrorCode.ProtocolError, `invalid MAX_FRAME_SIZE ${value}`);
        }
        break;
      default:
      // Other settings are unknown, or limit things that we never send.
    }
  }
  return change;
}

export function encodeSettings(settings: readonly (readonly [id: number, value: number])[]): Buffer {
  const bytes = Buffer.alloc(settings.length * ENTRY_BYTES);
  settings.forEach(([id, value], at) => {
    bytes.writeUInt16BE(id, at * ENTRY_BYTES);
    bytes.writeUInt32BE(value, at * ENTRY_BYTES + 2);
  });
  return bytes;
}
