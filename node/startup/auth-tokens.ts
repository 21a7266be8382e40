/** Creates the token provider that `--auth-token` selects, and loads its keys from files. */
import { createPublicKey, createSecretKey, type KeyObject, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { ConfigError } from '../../platform/process/configuration.ts';
import type { Log } from '../../platform/runtime/log.ts';
import { reasonOf } from '../../platform/text/file-error-reason.ts';
import type { AuthTokenSetting } from '../config/auth-token-setting.ts';
import { type JwtMethodName, jwtMethods } from '../server/auth/jwt-method.ts';
import { JwtTokens } from '../server/auth/jwt-tokens.ts';
import { RekeyingTokens } from '../server/auth/rekeying-tokens.ts';
import { SimpleTokens, type Tokens } from '../server/auth/user-tokens.ts';
import type { LocalMember } from '../server/member.ts';
import { pemText } from '../transport/tls/pem-certificates.ts';
import { privateKeyIn } from '../transport/tls/pem-files.ts';

type JwtSetting = Extract<AuthTokenSetting, { kind: 'Jwt' }>;

/** @throws ConfigError if a key cannot be read or does not match the signing method */
export function authTokens(
  setting: AuthTokenSetting,
  simpleTtlMs: number | null = null,
  clockLeadMs?: () => number,
): Tokens {
  if (setting.kind === 'Simple') return new SimpleTokens(simpleTtlMs, clockLeadMs);
  const { signMethod: method, ttlMs } = setting;
  if (method.startsWith('HS')) {
    const secret = secretOf(setting);
    return new JwtTokens({ method, signingKey: secret, verifyingKey: secret, ttlMs });
  }
  const privateKey = keyIn('priv-key', setting.privateKeyFile, method, privateKeyIn);
  const publicKey = keyIn('pub-key', setting.publicKeyFile, method, readPublicKey);
  const derived = privateKey === null ? null : createPublicKey(privateKey);
  if (derived !== null && publicKey !== null && !derived.equals(publicKey)) {
    throw refusal(`${setting.publicKeyFile} is not the public key of ${setting.privateKeyFile}`);
  }
  return new JwtTokens({ method, signingKey: privateKey, verifyingKey: (derived ?? publicKey)!, ttlMs });
}

function secretOf({ privateKeyFile, signMethod }: JwtSetting): KeyObject {
  return keyIn('priv-key', privateKeyFile, signMethod, (content) => {
    // Reject PEM files, so that a public key, or a key meant for something else, cannot become the secret by mistake.
    if (content.includes('-----BEGIN ')) throw new Error('it is a PEM file, not a shared secret');
    return createSecretKey(content);
  })!;
}

/** Reads a public key, or extracts it from a certificate. */
function readPublicKey(file: Buffer): KeyObject {
  const content = pemText(file);
  // Node would derive the public key from a private one, but a verify-only member must not hold the private key.
  if (content.includes('PRIVATE KEY-----')) throw new Error('it contains a private key');
  try {
    return createPublicKey(content);
  } catch {
    throw new Error('it contains neither a public key nor a certificate');
  }
}

function keyIn(
  option: 'pub-key' | 'priv-key',
  file: string | null,
  method: JwtMethodName,
  read: (content: Buffer) => KeyObject,
): KeyObject | null {
  if (file === null) return null;
  let content: Buffer;
  try {
    content = readFileSync(file);
  } catch (error) {
    throw refusal(`cannot read ${option} ${file} (${reasonOf(error)})`);
  }
  const { fits, keyName } = jwtMethods[method];
  const wanted = `${method} requires ${option} to be ${keyName}${method.startsWith('HS') ? '' : ' in PEM format'}`;
  let key: KeyObject;
  try {
    key = read(content);
  } catch (error) {
    throw refusal(`${wanted}, but ${file} is not (${messageOf(error)})`);
  }
  if (!fits(key)) throw refusal(`${wanted}, but ${file} is not`);
  return key;
}

function refusal(message: string): ConfigError {
  return new ConfigError([`--auth-token: ${message}`]);
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Makes simple tokens replace a signing key that is known outside the cluster. JWTs do not use that key. */
export function withRekeying(
  tokens: Tokens,
  member: LocalMember,
  { timeoutMs, log, signal }: { readonly timeoutMs: number; readonly log: Log; readonly signal: AbortSignal },
): Tokens {
  if (!(tokens instanceof SimpleTokens)) return tokens;
  const rekeying = new RekeyingTokens(tokens, {
    member,
    isLeader: () => member.replica?.leader.isSelf ?? false,
    randomBytes,
    clock: member.admission.clock,
    log,
    timeoutMs,
  });
  rekeying.replaceWhenDue(signal);
  return rekeying;
}
