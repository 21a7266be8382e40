/**
 * Password hashing. The member that receives the request computes the hash, so log entries never contain a password.
 * Each password has two concatenated hashes: scrypt (RFC 7914), which members verify, and bcrypt, for export to etcd
 * (`../../snapshot-file/`). Users imported from etcd have only the bcrypt hash until their password changes.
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
/**
 * Hashing uses at most this many of libuv's four threads, because Raft log writes need them too when the disk is slow.
 */
const MAX_AT_ONCE = 2;

/** Returns both hashes with their salts and parameters. Members of the previous release read only the first. */
export async function hashPassword(password: string, bcryptCost: number): Promise<string> {
  const salt = randomBytes(16);
  const hash = await serialized(() => derive(password, salt, BYTES, COST));
  const forEtcd = await serialized(() => hashWithBcrypt(password, bcryptCost));
  return ['scrypt', COST.N, COST.r, COST.p, salt.toString('base64'), hash.toString('base64'), forEtcd].join('$');
}

/**
 * Verifies a password.
 * @param stored the stored hash; with null, verification fails but takes the usual time
 * @param isWanted whether the result is still needed when the task leaves the queue; if not, hashing is skipped and the
 * result is false
 */
export async function isPassword(
  password: string,
  stored: string | null,
  isWanted: () => boolean = () => true,
): Promise<boolean> {
  return serialized(async () => isWanted() && (await isDerived(password, stored)));
}

async function isDerived(password: string, stored: string | null): Promise<boolean> {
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

let running = 0;
const waiting: (() => void)[] = [];

async function serialized<T>(act: () => Promise<T>): Promise<T> {
  if (running < MAX_AT_ONCE) running += 1;
  else await new Promise<void>((resolve) => waiting.push(resolve));
  try {
    return await act();
  } finally {
    const next = waiting.shift();
    if (next === undefined) running -= 1;
    else next();
  }
}
