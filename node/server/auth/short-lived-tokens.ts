/**
 * The tokens of the web console, which cannot revoke one at logout. They expire after five minutes, and end the streams
 * that they opened. The streams of other tokens outlive them, because programs log in once and watch for years.
 */

const LIFETIME_SECONDS = 300;

type ShortLivedClaims = { readonly exp: number; readonly short_lived: true };

/** @param ttlMs the lifetime of the token type, which may be even shorter */
export function shortLivedClaims(nowMs: number, ttlMs = Number.POSITIVE_INFINITY): ShortLivedClaims {
  return { exp: Math.floor(nowMs / 1000 + Math.min(LIFETIME_SECONDS, ttlMs / 1000)), short_lived: true };
}

/** The time at which the streams of a token end. The token must have been verified. */
export function streamsEndMs(token: string): number {
  const claims = JSON.parse(Buffer.from(token.split('.')[1]!, 'base64url').toString()) as Partial<ShortLivedClaims>;
  return claims.short_lived === true && claims.exp !== undefined ? claims.exp * 1000 : Number.POSITIVE_INFINITY;
}
