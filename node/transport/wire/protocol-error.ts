/** Thrown on input that no healthy peer could have sent. It closes only the affected stream. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError';
}
