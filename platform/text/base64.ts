/** Decodes standard or URL-safe base64, with or without padding. Returns null for other characters, which Node skips. */
export function bytesOfBase64(text: string): Buffer | null {
  const bytes = Buffer.from(text, 'base64');
  // For large values, the round trip is several times faster than the pattern.
  return bytes.toString('base64') === text || /^[A-Za-z0-9+/_-]*={0,2}$/.test(text) ? bytes : null;
}
