import type { KeyObject } from 'node:crypto';

export type SigningAlgorithm = { readonly name: string; readonly hash: string; readonly namedCurve?: string };

const curves: Readonly<Record<string, string>> = { prime256v1: 'P-256', secp384r1: 'P-384', secp521r1: 'P-521' };

/** The Web Crypto algorithm for a CA's key; null if the operator cannot sign with it. */
export function signingAlgorithmOf({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): SigningAlgorithm | null {
  if (asymmetricKeyType === 'rsa') return { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' };
  const namedCurve = curves[asymmetricKeyDetails?.namedCurve ?? ''];
  return namedCurve === undefined ? null : { name: 'ECDSA', hash: 'SHA-256', namedCurve };
}
