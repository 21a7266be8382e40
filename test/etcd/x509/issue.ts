/** Issues one certificate from a description of its fields. */
import { constants, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { der, hex, integer, NULL, objectId, sequence } from './encode.ts';

type KeyPair = { readonly publicKey: KeyObject; readonly privateKey: KeyObject };

const rsa = (modulusLength: number, publicExponent?: number) => () =>
  generateKeyPairSync('rsa', { modulusLength, publicExponent });
const ec = (namedCurve: string, paramEncoding?: 'explicit') => () =>
  generateKeyPairSync('ec', { namedCurve, ...(paramEncoding && { paramEncoding }) });

export const keyTypes = {
  'P-224': ec('secp224r1'),
  'P-256': ec('prime256v1'),
  'P-384': ec('secp384r1'),
  'P-521': ec('secp521r1'),
  'P-256 with explicit parameters': ec('prime256v1', 'explicit'),
  secp256k1: ec('secp256k1'),
  Ed25519: () => generateKeyPairSync('ed25519'),
  Ed448: () => generateKeyPairSync('ed448'),
  'RSA-1016': rsa(1016),
  'RSA-1024': rsa(1024),
  'RSA-2048': rsa(2048),
  'RSA with the exponent 3': rsa(1024, 3),
  'RSA with a 32-bit exponent': rsa(1024, 2 ** 31 + 11),
} satisfies Record<string, () => KeyPair>;

/** The last arcs of each hash's identifiers: with RSA, with ECDSA, and by itself. */
const hashes = {
  sha1: { rsa: 5, ecdsa: '1', id: '1.3.14.3.2.26' },
  sha224: { rsa: 14, ecdsa: '3.1', id: '2.16.840.1.101.3.4.2.4' },
  sha256: { rsa: 11, ecdsa: '3.2', id: '2.16.840.1.101.3.4.2.1' },
  sha384: { rsa: 12, ecdsa: '3.3', id: '2.16.840.1.101.3.4.2.2' },
  sha512: { rsa: 13, ecdsa: '3.4', id: '2.16.840.1.101.3.4.2.3' },
} as const;

export type Fields = {
  /** The encoded version, which is empty for version 1. */
  version: Buffer;
  serial: Buffer;
  subject: Buffer;
  /** Replaces the issuer's subject. */
  issuer?: Buffer;
  notBefore: Buffer;
  notAfter: Buffer;
  keyType: keyof typeof keyTypes;
  /** Certificates with the same key type and owner have the same key. */
  keyOwner: string;
  encodeKey?: (keyInfo: Buffer) => Buffer;
  uniqueIds?: Buffer;
  /** Encoded extensions. The keys serve only to replace them. */
  extensions: Record<string, Buffer>;
  hash: keyof typeof hashes;
  /** If the issuer has an RSA key, it signs with PSS and this salt length. */
  saltLength?: number;
  /** Replaces the copy of the signature algorithm that is outside the signed part. */
  outerAlgorithm?: Buffer;
  /** Signs with another key than the issuer's. */
  isForged?: boolean;
};

const keys = new Map<string, KeyPair & { readonly keyInfo: Buffer }>();

export function keysOf({ keyType, keyOwner }: Fields): KeyPair & { readonly keyInfo: Buffer } {
  const id = `${keyType} ${keyOwner}`;
  if (!keys.has(id)) {
    const pair = keyTypes[keyType]();
    keys.set(id, { ...pair, keyInfo: pair.publicKey.export({ type: 'spki', format: 'der' }) });
  }
  return keys.get(id)!;
}

export function issue(fields: Fields, issuer: Fields): Buffer {
  const { hash, saltLength, encodeKey = (keyInfo) => keyInfo } = fields;
  const key = keysOf(fields.isForged ? { ...issuer, keyOwner: 'forger' } : issuer).privateKey;
  const type = key.asymmetricKeyType!;
  const algorithm = signatureAlgorithm(type, fields);
  const extensions = Object.values(fields.extensions);
  const signed = sequence(
    fields.version,
    fields.serial,
    algorithm,
    fields.issuer ?? issuer.subject,
    sequence(fields.notBefore, fields.notAfter),
    fields.subject,
    encodeKey(keysOf(fields).keyInfo),
    fields.uniqueIds ?? hex(''),
    extensions.length === 0 ? hex('') : der(0xa3, sequence(...extensions)),
  );
  const padding = type === 'rsa' &&
    saltLength !== undefined && { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength };
  const signature = sign(type.startsWith('ed') ? null : hash, signed, { key, ...padding });
  return sequence(signed, fields.outerAlgorithm ?? algorithm, der(0x03, '\0', signature));
}

function signatureAlgorithm(keyType: string, { hash, saltLength }: Fields): Buffer {
  const { rsa, ecdsa, id } = hashes[hash];
  if (keyType === 'ec') return sequence(objectId(`1.2.840.10045.4.${ecdsa}`));
  if (keyType !== 'rsa') return sequence(objectId(keyType === 'ed25519' ? '1.3.101.112' : '1.3.101.113'));
  const pkcs1 = (arc: number, parameters: Buffer) => sequence(objectId(`1.2.840.113549.1.1.${arc}`), parameters);
  if (saltLength === undefined) return pkcs1(rsa, NULL);
  const digest = sequence(objectId(id), NULL);
  return pkcs1(10, sequence(der(0xa0, digest), der(0xa1, pkcs1(8, digest)), der(0xa2, integer(saltLength))));
}
