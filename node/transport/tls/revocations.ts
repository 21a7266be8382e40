/** Reads certificate revocation lists (RFC 5280, section 5) in DER or PEM. Their signatures and expiry are not checked. */
import { isUtf8 } from 'node:buffer';
import type { X509Certificate } from 'node:crypto';
import { encodingOf } from '../../../platform/text/utf8.ts';
import { pemText } from './pem-certificates.ts';
import { contentOf, type Element, elementsOf, fieldsOf, MalformedDer, Tag } from './x509/der.ts';

export type Certificate = Pick<X509Certificate, 'serialNumber' | 'raw'>;

/** RFC 5280 identifies a certificate by its issuer and its serial number. etcd compares only the serial number. */
export type Matching = 'IssuerAndSerial' | 'Serial';

export type Verdict =
  | { readonly kind: 'NotListed' }
  | { readonly kind: 'Revoked'; readonly serialNumber: string }
  /** Only another CA lists the leaf's serial number. That is a coincidence, or a list that the wrong CA has signed. */
  | { readonly kind: 'OtherIssuer'; readonly serialNumber: string };

type List = { readonly der: Buffer; readonly issuer: string; readonly serials: ReadonlySet<bigint> };

export type Revocations = readonly List[];

const TIMES = [0x17, 0x18];
const VERSION = 0xa0;
const BMP_STRING = 30;

/** @throws Error with a sentence that says what is wrong with the file */
export function parseRevocations(file: Buffer): Revocations {
  // A file without a UTF-16 byte order mark may be DER, which is not text.
  const text = encodingOf(file) === 'utf-8' ? file.toString('latin1') : pemText(file);
  const blocks = [...text.matchAll(/-----BEGIN X509 CRL-----([^-]*)/g)];
  const lists = blocks.length === 0 ? [file] : blocks.map(([, base64]) => Buffer.from(base64!, 'base64'));
  try {
    return lists.map(parseList);
  } catch (cause) {
    throw new Error('it is not a certificate revocation list in DER or PEM', { cause });
  }
}

/** @param chain the leaf, followed by its issuers */
export function checkChain(revocations: Revocations, chain: readonly Certificate[], matching: Matching): Verdict {
  let verdict: Verdict = { kind: 'NotListed' };
  for (const [depth, { serialNumber, raw }] of chain.entries()) {
    const serial = BigInt(`0x${serialNumber.replace('-', '')}`);
    const lists = revocations.filter(({ serials }) => serials.has(serial));
    if (lists.length === 0) continue;
    const names = matching === 'Serial' ? null : namesOf(raw);
    if (names === null) return { kind: 'Revoked', serialNumber };
    // A root is its own issuer, and may have the serial number of a certificate that it has issued.
    if (depth > 0 && names.subject === names.issuer) continue;
    if (lists.some(({ issuer }) => issuer === names.issuer)) return { kind: 'Revoked', serialNumber };
    if (depth === 0) verdict = { kind: 'OtherIssuer', serialNumber };
  }
  return verdict;
}

function parseList(der: Buffer): List {
  const fields = signedFieldsOf(der);
  // The version and the entries are optional. The issuer precedes the time of issue, and only the entries are a later sequence.
  const issued = fields.findIndex(({ tag }) => TIMES.includes(tag));
  const issuer = comparableName(fields[issued - 1]);
  const entries = fields.slice(issued).find(({ tag }) => tag === Tag.Sequence);
  return { der, issuer, serials: new Set(entries === undefined ? [] : fieldsOf(entries).map(serialOf)) };
}

function serialOf(entry: Element): bigint {
  const content = contentOf(fieldsOf(entry)[0], Tag.Integer);
  if (content.length === 0) throw new MalformedDer();
  const value = BigInt.asIntN(8 * content.length, BigInt(`0x${content.toString('hex')}`));
  return value < 0n ? -value : value;
}

/** Null if the certificate is not DER. OpenSSL accepts some that are not, and they must not escape a revocation. */
function namesOf(certificate: Buffer): { issuer: string; subject: string } | null {
  try {
    const [, , issuer, , subject] = signedFieldsOf(certificate).filter(({ tag }) => tag !== VERSION);
    return { issuer: comparableName(issuer), subject: comparableName(subject) };
  } catch (error) {
    if (error instanceof MalformedDer) return null;
    throw error;
  }
}

function signedFieldsOf(der: Buffer): Element[] {
  return fieldsOf(fieldsOf(elementsOf(der)[0])[0]);
}

/**
 * Ignores string types, case and repeated spaces (RFC 5280, section 7.1), and the order of the attributes. Some tools
 * encode the CA's name again for its list, and their revocations must still apply.
 */
function comparableName(name: Element | undefined): string {
  const attributes = fieldsOf(name).flatMap(({ content }) => elementsOf(content).map(fieldsOf));
  return JSON.stringify(
    attributes.map(([id, value]) => `${contentOf(id, Tag.ObjectId).toString('hex')}=${comparableText(value)}`).sort(),
  );
}

function comparableText(value: Element | undefined): string {
  if (value === undefined) throw new MalformedDer();
  const { tag, content } = value;
  const text = new TextDecoder(tag === BMP_STRING ? 'utf-16be' : isUtf8(content) ? 'utf-8' : 'latin1').decode(content);
  return text.toLowerCase().trim().replace(/\s+/g, ' ');
}
