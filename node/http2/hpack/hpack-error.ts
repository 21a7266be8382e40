/**
 * Thrown for an undecodable header block, which invalidates the connection's HPACK state (RFC 7541, section 2;
 * RFC 9113, section 4.3).
 */
export class HpackError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'HpackError';
  }
}
