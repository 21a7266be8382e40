/** Reads the fields of a certificate (RFC 5280, section 4), and rejects those that Go cannot parse. */
import type { X509Certificate } from 'node:crypto';
import { assertStrict, contentOf, type Element, elementsOf, fieldsOf, MalformedDer, Tag } from './der.ts';
import { isWellFormed, type NameConstraints } from './name-constraints.ts';

/** Object identifiers are the hexadecimal form of their DER content. */
export type CertificateFields = NameConstraints & {
  readonly x509: X509Certificate;
  readonly subject: Buffer;
  readonly issuer: Buffer;
  readonly hasStrongSignature: boolean;
  readonly hasSupportedKey: boolean;
  /** Before version 3, a certificate has no extensions, so it cannot say whether it is a CA. */
  readonly role: 'Ca' | 'Leaf' | 'Unspecified';
  readonly maxIntermediates: number;
  readonly maySignCertificates: boolean;
  /** Null if the certificate is not restricted. */
  readonly extendedUsages: readonly string[] | null;
  readonly alternativeNames: readonly Element[];
  /** Whether it has an unknown critical extension, or constrains certificate policies. */
  readonly hasUnsupportedExtension: boolean;
};

const KEY_USAGE = '551d0f';
const ALTERNATIVE_NAMES = '551d11';
const BASIC_CONSTRAINTS = '551d13';
const NAME_CONSTRAINTS = '551d1e';
const EXTENDED_KEY_USAGE = '551d25';
const POLICY_MAPPINGS_AND_CONSTRAINTS = ['551d21', '551d24'];
const KEY_CERT_SIGN = 0x04;

/** Context-specific tags. */
const [FIRST, SECOND, EXTENSIONS] = [0xa0, 0xa1, 0xa3];

/** The extensions that Go parses. Each function throws or returns false if its extension is malformed. */
const syntax: Readonly<Record<string, (value: Element | undefined, isCritical: boolean) => unknown>> = {
  [KEY_USAGE]: (value) => hasZeroPadding(contentOf(value, Tag.BitString)),
  [ALTERNATIVE_NAMES]: (value, isCritical) => isWellFormed(fieldsOf(value), 'name', isCritical),
  [BASIC_CONSTRAINTS]: (value) => !fieldsOf(value).some(isNegative),
  [NAME_CONSTRAINTS]: (value) => /^(?:a0|a1|a0,a1)$/.test(String(fieldsOf(value).map(({ tag }) => tag.toString(16)))),
  [EXTENDED_KEY_USAGE]: fieldsOf,
  ...Object.fromEntries(POLICY_MAPPINGS_AND_CONSTRAINTS.map((id) => [id, fieldsOf])),
  // The others restrict nothing by themselves.
  '551d0e': (subjectKeyId, isCritical) => !isCritical && contentOf(subjectKeyId, Tag.OctetString),
  '551d23': (authorityKeyId, isCritical) => !isCritical && fieldsOf(authorityKeyId),
  '2b06010505070101': (authorityInfo, isCritical) => !isCritical && firstOfEach(authorityInfo).map(idOf),
  '551d1f': (crlLocations) =>
    firstOfEach(crlLocations).every((name) => name?.tag !== FIRST || name.content[0] === FIRST),
  '551d20': (policies) => isDistinct(firstOfEach(policies).map((id) => contentOf(id, Tag.ObjectId).toString('hex'))),
  '551d36': (inhibitAnyPolicy) => contentOf(inhibitAnyPolicy, Tag.Integer),
};

/** Returns null if the certificate is malformed. */
export function certificateFields(x509: X509Certificate): CertificateFields | null {
  try {
    return readFields(x509);
  } catch (error) {
    if (error instanceof MalformedDer) return null;
    throw error;
  }
}

function readFields(x509: X509Certificate): CertificateFields {
  assertStrict(x509.raw, 6);
  const [body, outerAlgorithm] = sequenceIn(x509.raw);
  const signed = fieldsOf(body);
  const version = signed[0]?.tag === FIRST ? integerOf(elementsOf(signed.shift()!.content)[0]) + 1 : 1;
  const [serial, algorithm, issuer, , subject, key, ...optional] = signed;
  const extensions = extensionsIn(optional.find(({ tag }) => tag === EXTENSIONS));
  const listOf = (id: string) => (extensions.has(id) ? fieldsOf(extensions.get(id)!.value) : undefined);
  const [permittedNames = [], excludedNames = []] = [FIRST, SECOND].map((kind) =>
    listOf(NAME_CONSTRAINTS)
      ?.filter(({ tag }) => tag === kind)
      .flatMap(subtreesIn),
  );
  const isValid =
    (version === 3 || ([1, 2].includes(version) && extensions.size === 0)) &&
    !isNegative(serial) &&
    !Number.isNaN(Date.parse(x509.validFrom) + Date.parse(x509.validTo)) &&
    contentOf(algorithm, Tag.Sequence).equals(contentOf(outerAlgorithm, Tag.Sequence));
  if (!isValid) throw new MalformedDer();
  const basic = listOf(BASIC_CONSTRAINTS) ?? [];
  const pathLength = basic.find(({ tag }) => tag === Tag.Integer);
  const usage = extensions.get(KEY_USAGE)?.value;
  return {
    x509,
    subject: nameOf(subject),
    issuer: nameOf(issuer),
    hasStrongSignature: isStrong(fieldsOf(algorithm)),
    hasSupportedKey: isSupportedKey(x509, fieldsOf(key)),
    role: isTrue(basic[0]) ? 'Ca' : version === 3 ? 'Leaf' : 'Unspecified',
    maxIntermediates: pathLength === undefined ? Number.POSITIVE_INFINITY : integerOf(pathLength),
    maySignCertificates: usage === undefined || ((usage.content[1] ?? 0) & KEY_CERT_SIGN) !== 0,
    extendedUsages: listOf(EXTENDED_KEY_USAGE)?.map(idOf) ?? null,
    alternativeNames: listOf(ALTERNATIVE_NAMES) ?? [],
    permittedNames,
    excludedNames,
    hasUnsupportedExtension: [...extensions].some(
      ([id, { isCritical }]) => POLICY_MAPPINGS_AND_CONSTRAINTS.includes(id) || (isCritical && !(id in syntax)),
    ),
  };
}

function extensionsIn(field: Element | undefined): Map<string, { isCritical: boolean; value: Element | undefined }> {
  const entries = (field === undefined ? [] : sequenceIn(field.content)).map(fieldsOf).map((parts) => {
    const [id, isCritical, der] = [idOf(parts[0]), isTrue(parts[1]), contentOf(parts.at(-1), Tag.OctetString)];
    const [value, ...trailing] = id in syntax ? elementsOf(der) : [];
    if (id in syntax) assertStrict(der, 4);
    if (trailing.length > 0 || syntax[id]?.(value, isCritical) === false) throw new MalformedDer();
    return [id, { isCritical, value }] as const;
  });
  // A repeated extension could hide a restriction.
  if (!isDistinct(entries.map(([id]) => id))) throw new MalformedDer();
  return new Map(entries);
}

function subtreesIn({ content }: Element): Element[] {
  const bases = elementsOf(content).map((subtree) => fieldsOf(subtree)[0]);
  if (bases.length > 0 && bases.every((base) => base !== undefined) && isWellFormed(bases, 'constraint')) return bases;
  throw new MalformedDer();
}

/** Each attribute must be a UTF8, Numeric, Printable, Teletex, IA5 or BMP string. */
function nameOf(name: Element | undefined): Buffer {
  const attributes = fieldsOf(name).flatMap(({ content }) => elementsOf(content).map(fieldsOf));
  if (!attributes.every(([id, text]) => idOf(id) && [12, 18, 19, 20, 22, 30].includes(text!.tag)))
    throw new MalformedDer();
  return name!.content;
}

/** RSA or ECDSA with SHA-2, and Ed25519. */
const STRONG_ALGORITHMS = /^(?:2a864886f70d01010[bcd]|2a8648ce3d04030[234]|2b6570)$/;
const RSA_PSS = '2a864886f70d01010a';
/** For SHA-256, SHA-384 and SHA-512, by the salt length as an encoded integer. */
const PSS_HASHES = new Map(['020120', '020130', '020140'].map((salt, n) => [salt, `60864801650304020${n + 1}`]));

function isStrong([algorithm, parameters]: readonly Element[]): boolean {
  if (idOf(algorithm) !== RSA_PSS) return STRONG_ALGORITHMS.test(idOf(algorithm));
  // The message and the mask must use the same hash, and the salt must be as long as that hash.
  const [hash, mask, salt = ''] = fieldsOf(parameters).map(({ content }) => content.toString('hex'));
  return PSS_HASHES.has(salt) && [hash, mask].every((one) => one?.includes(PSS_HASHES.get(salt)!));
}

const CURVES: readonly unknown[] = ['secp224r1', 'prime256v1', 'secp384r1', 'secp521r1'];
const UNCOMPRESSED_POINT = 4;

function isSupportedKey(x509: X509Certificate, [algorithm, key]: readonly Element[]): boolean {
  const parameters = fieldsOf(algorithm)[1]?.tag;
  try {
    const { asymmetricKeyType: type, asymmetricKeyDetails: details } = x509.publicKey;
    const { modulusLength: bits = 0, publicExponent: power = 0n, namedCurve } = details ?? {};
    if (type === 'rsa')
      return parameters === Tag.Null && bits >= 1024 && bits <= 8192 && power >= 3n && power < 2n ** 31n;
    const isPlainPoint = parameters === Tag.ObjectId && key?.content[1] === UNCOMPRESSED_POINT;
    return type === 'ed25519' || (type === 'ec' && isPlainPoint && CURVES.includes(namedCurve));
  } catch {
    // OpenSSL cannot decode the key.
    return false;
  }
}

function integerOf(element: Element | undefined): number {
  const content = contentOf(element, Tag.Integer);
  if (content.length > 6) throw new MalformedDer();
  return content.readIntBE(0, content.length);
}

/** Go limits each number in an identifier to 31 bits. */
function idOf(element: Element | undefined): string {
  const content = contentOf(element, Tag.ObjectId);
  if (/[\x80-\xff]{5}|[\x88-\xff][\x80-\xff]{3}/.test(content.toString('latin1'))) throw new MalformedDer();
  return content.toString('hex');
}

const sequenceIn = (der: Buffer): Element[] => fieldsOf(elementsOf(der)[0]);
const firstOfEach = (list: Element | undefined) => fieldsOf(list).map((entry) => fieldsOf(entry)[0]);
const isDistinct = (ids: readonly string[]): boolean => new Set(ids).size === ids.length;
const isTrue = (element: Element | undefined): boolean => element?.tag === Tag.Boolean && Boolean(element.content[0]);
const isNegative = (element: Element | undefined): boolean => element?.tag === Tag.Integer && element.content[0]! > 127;
/** The first byte of a bit string counts the padding bits at its end. */
const hasZeroPadding = (bits: Buffer): boolean => bits[0]! < 8 && bits.at(-1)! % 2 ** bits[0]! === 0;
