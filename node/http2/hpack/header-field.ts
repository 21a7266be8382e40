/**
 * A header field. It is validated once, when it is created, because later requests reuse it through the HPACK tables.
 */

/** The per-field overhead in table and list sizes (RFC 7541, section 4.1; RFC 9113, section 6.5.2). */
const OVERHEAD_BYTES = 32;

/** A valid name is lowercase (RFC 9113, section 8.2.1). A pseudo-header starts with a colon. */
const NAME = /^:?[!#$%&'*+\-.^_`|~0-9a-z]+$/;
/** Leading or trailing whitespace in a value, which is forbidden (RFC 9113, section 8.2.1). */
const SPACE_AT_END = /^[ \t]|[ \t]$/;
/** Connection-specific HTTP/1.1 headers, which HTTP/2 forbids (RFC 9113, section 8.2.2). */
const CONNECTION_SPECIFIC = new Set(['connection', 'proxy-connection', 'keep-alive', 'transfer-encoding', 'upgrade']);

export class HeaderField {
  readonly name: string;
  readonly value: string;
  readonly sizeBytes: number;
  readonly isPseudo: boolean;
  /** Whether the field is valid in a request, considered in isolation. */
  readonly isValid: boolean;

  /** @param value the field's value, with one character per byte */
  constructor(name: string, value: string) {
    this.name = name;
    this.value = value;
    this.sizeBytes = name.length + value.length + OVERHEAD_BYTES;
    this.isPseudo = name.charCodeAt(0) === 0x3a;
    this.isValid =
      NAME.test(name) &&
      isOneLine(value) &&
      !SPACE_AT_END.test(value) &&
      !CONNECTION_SPECIFIC.has(name) &&
      (name !== 'te' || value === 'trailers');
  }
}

/** Whether a value has no NUL, CR or LF (RFC 9113, section 8.2.1). */
function isOneLine(value: string): boolean {
  return !value.includes('\0') && !value.includes('\r') && !value.includes('\n');
}
