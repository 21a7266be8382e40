/**
 * Password hashing. The member that receives the request computes the hash, so log entries never contain a password.
 * Each password has two concatenated hashes: scrypt (RFC 7914), which members verify, and bcrypt, for export to etcd
 * (`../../../migration/snapshot-file/`). Users imported from etcd have only the bcrypt hash until their password changes.
 *
 * Callers must hold a turn of `Admission.logins`, which limits the threads in use.
 */
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';
import { hashWithBcrypt, isBcryptOf } from './bcrypt.ts';

const derive = promisify(scrypt) as (
  password: string,
  salt: Buffer,
  bytes: number,
  options: { N: number; r: number; p: number },
) => Promise<Buffer>;
/** The scrypt cost: 16 MiB and tens of milliseconds, off the event loop. */
const COST = { N: 16_384, r: 8, p: 1 };
const BYTES = 32;

/** Returns both hashes with their salts and parameters. */
export async function hashPassword(password: string, bcryptCost: number): Promise<string> {
  const salt = randomBytes(16);
  const [hash, forEtcd] = await Promise.all([
    derive(password, salt, BYTES, COST),
    hashWithBcrypt(password, bcryptCost),
  ]);
  return ['scrypt', COST.N, COST.r, COST.p, salt.toString('base64'), hash.toString('base64'), forEtcd].join('$');
}

/** Anyone can make a member pay a hash's cost by trying to log in. At 12, that is about a third of a second. */
const MAX_GIVEN_COST = 12;

/** Decodes a hash that a client computed. Null unless it is a bcrypt hash of an acceptable cost. */
export function readBcryptHash(base64: string, configuredCost: number): string | null {
  const hash = Buffer.from(base64, 'base64').toString('latin1');
  const cost = Number(/^\$2[aby]\$(\d\d)\$[./A-Za-z0-9]{53}$/.exec(hash)?.[1]);
  return cost >= 4 && cost <= Math.max(MAX_GIVEN_COST, configuredCost) ? hash : null;
}

/** bcrypt ignores the rest of a password. */
const BCRYPT_MAX_BYTES = 72;

/** Whether the stored hash already stands for this password, so that storing a new one would change nothing. */
export async function isHashOf(password: string, stored: string): Promise<boolean> {
  // The oldest releases stored no bcrypt hash. Setting the password again adds it, for a rollback to etcd.
  const needsNewHash = stored.startsWith('$')
    ? Buffer.byteLength(password) >= BCRYPT_MAX_BYTES
    : !stored.includes('$$');
  return !needsNewHash && isPassword(password, stored);
}

/**
 * Verifies a password.
 * @param stored the stored hash; with null, verification fails but takes the usual time
 */
export async function isPassword(password: string, stored: string | null): Promise<boolean> {
  if (stored?.startsWith('$')) return isBcryptOf(password, stored);
  const [, N, r, p, salt, hash] = (stored ?? '').split('$');
  if (salt === undefined || hash === undefined) {
    await derive(password, Buffer.alloc(16), BYTES, COST);
    return false;
  }
  const expected = Buffer.from(hash, 'base64');
  const cost = { N: Number(N), r: Number(r), p: Number(p) };
  const derived = await derive(password, Buffer.from(salt, 'base64'), expected.length, cost);
  return timingSafeEqual(derived, expected);
}
