/** Changes to one certificate of a valid chain. They cover each field that Quorate or Go reads. */
import { ECDH } from 'node:crypto';
import {
  der,
  digitsInDays,
  extension,
  hex,
  inDays,
  integer,
  NULL,
  nameOf,
  objectId,
  sequence,
  TRUE,
} from './encode.ts';
import { type Fields, keyTypes } from './issue.ts';
import { namesByType } from './names.ts';

/** @param issuer the same object as `fields` for a root */
type Variation = (fields: Fields, issuer: Fields) => unknown;
type Variations = Readonly<Record<string, Variation>>;

const set =
  (changed: Partial<Fields>): Variation =>
  (fields) =>
    Object.assign(fields, changed);

function each<T>(prefix: string, values: Readonly<Record<string, T>>, vary: (value: T) => Variation): Variations {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [`${prefix}: ${name}`, vary(value)]));
}

const add =
  (id: string, value: Buffer, critical?: Buffer): Variation =>
  ({ extensions }) =>
    Object.assign(extensions, { [id]: extension(id, value, critical) });

/** The given values of an extension, the first of them also as critical, and values that fit no extension. */
function valuesOf(name: string, id: string, values: Readonly<Record<string, Buffer>>): Variations {
  const first = Object.values(values)[0]!;
  const malformed = { 'wrong type': NULL, 'no value': hex(''), truncated: first.subarray(0, -1) };
  return {
    ...each(name, { ...values, ...malformed }, (value) => add(id, value)),
    [`${name}: critical`]: add(id, first, TRUE),
  };
}

const version = (number: number): Buffer => der(0xa0, integer(number - 1));
const usages = (...arcs: number[]): Buffer => sequence(...arcs.map((arc) => objectId(`1.3.6.1.5.5.7.3.${arc}`)));
const uri = der(0x86, 'http://ca.test');
const policy = sequence(objectId('1.2.3'));
const UUID = '2.25.329800735698586629295641978511506172918';

const signedWith =
  (changed: Partial<Fields>): Variation =>
  (fields, issuer) => {
    issuer.keyType = 'RSA-2048';
    Object.assign(fields, changed);
  };

const basicFields: Variations = {
  ...each(
    'version',
    { 1: hex(''), '1, encoded': version(1), 2: version(2), 3: version(3) },
    (version) => (fields) => Object.assign(fields, { version, extensions: {} }),
  ),
  ...each('version with extensions', { 1: hex(''), 2: version(2), 4: version(4) }, (version) => set({ version })),
  ...each('serial', { zero: '00', negative: '80', long: '7f'.repeat(21), padded: '0001' }, (digits) =>
    set({ serial: der(0x02, hex(digits)) }),
  ),
  'serial: padded length': set({ serial: hex('02810105') }),
  'unique IDs': set({ uniqueIds: hex('8102000182020002') }),
  ...each(
    'subject',
    {
      empty: sequence(),
      printable: nameOf(der(0x13, '*.A & b')),
      'printable with an underscore': nameOf(der(0x13, 'a_b')),
      'UTF-8': nameOf(der(0x0c, Buffer.from('é'))),
      'invalid UTF-8': nameOf(der(0x0c, '\xe9')),
      teletex: nameOf(der(0x14, '\xe9')),
      'invalid IA5': nameOf(der(0x16, '\xe9')),
      'invalid numeric': nameOf(der(0x12, 'a')),
      BMP: nameOf(der(0x1e, '\0a')),
      'BMP with a noncharacter': nameOf(der(0x1e, '\xff\xfe')),
      universal: nameOf(der(0x1c, '\0\0\0a')),
      'bit string': nameOf(der(0x03, '\0a')),
      'UUID attribute': sequence(der(0x31, sequence(objectId(UUID), der(0x0c, 'a')))),
    },
    (subject) => set({ subject }),
  ),
  "subject: the issuer's": (fields, { subject }) => Object.assign(fields, { subject }),
  "subject and key: the issuer's": (fields, { subject, keyOwner }) => Object.assign(fields, { subject, keyOwner }),
  "subject, key and extensions: the issuer's": (fields, { subject, keyOwner, extensions }) =>
    Object.assign(fields, { subject, keyOwner, extensions: { ...extensions } }),
  'issuer: unknown': set({ issuer: nameOf(der(0x0c, 'unknown')) }),
  'issuer: universal string': set({ issuer: nameOf(der(0x1c, '\0\0\0a')) }),
  'issuer: another string type': (fields, { keyOwner }) =>
    Object.assign(fields, { issuer: nameOf(der(0x13, keyOwner)) }),
  'validity: future': set({ notBefore: inDays(1) }),
  ...each(
    'validity',
    {
      expired: inDays(-1),
      'year 1950': der(0x17, '500101000000Z'),
      'year 9999': der(0x18, '99991231235959Z'),
      'February 30': der(0x18, '29990230000000Z'),
      fraction: der(0x18, `${digitsInDays(9)}.5Z`),
      'no seconds': der(0x17, `${digitsInDays(9).slice(2, -2)}Z`),
      offset: der(0x18, `${digitsInDays(9)}+0100`),
      'no zone': der(0x18, digitsInDays(9)),
    },
    (notAfter) => set({ notAfter }),
  ),
};

const keysAndSignatures: Variations = {
  ...Object.fromEntries(
    (Object.keys(keyTypes) as Fields['keyType'][]).map((keyType) => [`key: ${keyType}`, set({ keyType })]),
  ),
  'key: compressed point': set({
    encodeKey: (keyInfo) => {
      if (keyInfo.length !== 91) return keyInfo; // Another variation replaced the P-256 key.
      const point = ECDH.convertKey(keyInfo.subarray(-65), 'prime256v1', undefined, undefined, 'compressed');
      return sequence(keyInfo.subarray(2, 23), der(0x03, '\0', point));
    },
  }),
  'key: RSA without parameters': set({
    keyType: 'RSA-1024',
    encodeKey: (keyInfo) => sequence(sequence(objectId('1.2.840.113549.1.1.1')), keyInfo.subarray(18)),
  }),
  'signature: forged': set({ isForged: true }),
  'signature: two algorithms': set({ outerAlgorithm: sequence(objectId('1.2.840.10045.4.3.2'), NULL) }),
  ...Object.fromEntries(
    (['sha1', 'sha224', 'sha384', 'sha512'] as const).flatMap((hash) => [
      [`signature: ${hash}`, set({ hash })],
      [`signature: RSA with ${hash}`, signedWith({ hash })],
    ]),
  ),
  'signature: PSS with sha1': signedWith({ hash: 'sha1', saltLength: 20 }),
  'signature: PSS with sha256': signedWith({ hash: 'sha256', saltLength: 32 }),
  'signature: PSS with sha384': signedWith({ hash: 'sha384', saltLength: 48 }),
  'signature: PSS with a short salt': signedWith({ hash: 'sha256', saltLength: 20 }),
};

const extensions: Variations = {
  ...valuesOf('basicConstraints', '2.5.29.19', {
    CA: sequence(TRUE),
    leaf: sequence(),
    'explicit leaf': sequence(hex('010100')),
    'true as 1': sequence(hex('010101')),
    'path length 0': sequence(TRUE, integer(0)),
    'path length 1': sequence(TRUE, integer(1)),
    'path length -1': sequence(TRUE, integer(0xff)),
    'padded path length': sequence(TRUE, hex('02020005')),
    'path length of a leaf': sequence(integer(1)),
    'padded length': hex('3081030101ff'),
  }),
  'basicConstraints: absent': ({ extensions }) => delete extensions['2.5.29.19'],
  'basicConstraints: repeated': ({ extensions }) =>
    Object.assign(extensions, { again: extension('2.5.29.19', sequence(TRUE)) }),
  ...valuesOf('keyUsage', '2.5.29.15', {
    'signatures and certificates': hex('03020284'),
    signatures: hex('03020780'),
    encipherment: hex('03020430'),
    none: hex('030100'),
    'certificates in the padding': hex('03020784'),
    'too much padding': hex('03020884'),
  }),
  ...valuesOf('extendedKeyUsage', '2.5.29.37', {
    both: usages(1, 2),
    server: usages(1),
    client: usages(2),
    'code signing': usages(3),
    any: sequence(objectId('2.5.29.37.0')),
    'server gated cryptography': sequence(objectId('2.16.840.1.113730.4.1')),
    none: usages(),
    'any and a UUID': sequence(objectId('2.5.29.37.0'), objectId(UUID)),
    'any and a padded ID': sequence(objectId('2.5.29.37.0'), hex('06032a8001')),
  }),
  ...valuesOf('subjectAltName', '2.5.29.17', { one: sequence(der(0x82, 'db.test')), none: sequence() }),
  'subjectAltName: critical, without a known type': add('2.5.29.17', sequence(der(0x88, hex('2a03'))), TRUE),
  ...valuesOf('nameConstraints', '2.5.29.30', {
    one: sequence(der(0xa0, sequence(der(0x82, 'db.test')))),
    none: sequence(),
    'empty list': sequence(der(0xa0)),
    'with a maximum': sequence(der(0xa0, sequence(der(0x82, 'db.test'), der(0x81, '\x01')))),
    'wrong order': sequence(der(0xa1, sequence(der(0x82, 'a.test'))), der(0xa0, sequence(der(0x82, 'db.test')))),
  }),
  ...valuesOf('subjectKeyIdentifier', '2.5.29.14', { one: der(0x04, 'id') }),
  ...valuesOf('authorityKeyIdentifier', '2.5.29.35', {
    one: sequence(der(0x80, 'id')),
    another: sequence(der(0x80, 'other')),
    'wrong serial': sequence(der(0xa1, der(0xa4, sequence())), der(0x82, '\x63')),
  }),
  ...valuesOf('authorityInfoAccess', '1.3.6.1.5.5.7.1.1', {
    one: sequence(sequence(objectId('1.3.6.1.5.5.7.48.1'), uri)),
    'no method': sequence(sequence(uri)),
  }),
  ...valuesOf('cRLDistributionPoints', '2.5.29.31', {
    one: sequence(sequence(der(0xa0, der(0xa0, uri)))),
    relative: sequence(sequence(der(0xa0, der(0xa1, sequence(objectId('2.5.4.3'), der(0x0c, 'a')))))),
    bare: sequence(uri),
  }),
  ...valuesOf('certificatePolicies', '2.5.29.32', {
    one: sequence(policy),
    UUID: sequence(sequence(objectId(UUID))),
    repeated: sequence(policy, policy),
    bare: policy,
  }),
  ...valuesOf('policyConstraints', '2.5.29.36', {
    required: sequence(der(0x80, '\0')),
    'no mapping': sequence(der(0x81, '\0')),
  }),
  ...valuesOf('policyMappings', '2.5.29.33', {
    one: sequence(sequence(objectId('1.2.3'), objectId('1.2.4'))),
    any: sequence(sequence(objectId('2.5.29.32.0'), objectId('1.2.4'))),
  }),
  ...valuesOf('inhibitAnyPolicy', '2.5.29.54', { zero: integer(0) }),
  ...valuesOf('nsCertType', '2.16.840.1.113730.1.1', { server: hex('03020640') }),
  ...valuesOf('unknown extension', '1.2.3.4', { one: integer(1) }),
  'unknown extension: critical as 1': add('1.2.3.4', NULL, hex('010101')),
  'unknown extension: explicitly not critical': add('1.2.3.4', NULL, hex('010100')),
  'unknown extension: UUID': add(UUID, NULL),
};

const constrain = (tag: number) => (base: Buffer) => add('2.5.29.30', sequence(der(tag, sequence(base))), TRUE);

/** For each type of name: variations that give a certificate such a name, and those that constrain it. */
export const nameVariations: readonly { readonly names: Variations; readonly constraints: Variations }[] =
  namesByType.map(({ names, constraints }) => ({
    names: each('name', names, (name) => add('2.5.29.17', sequence(name))),
    constraints: { ...each('permit', constraints, constrain(0xa0)), ...each('exclude', constraints, constrain(0xa1)) },
  }));

export const variations: Variations = Object.assign(
  { ...basicFields, ...keysAndSignatures, ...extensions },
  ...nameVariations.flatMap(({ names, constraints }) => [names, constraints]),
);
