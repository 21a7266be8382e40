/** Parses `--auth-token` in etcd's syntax: the token type, followed by its options. */
import * as z from 'zod';
import { durationMs, type TextType } from '../../platform/text/values.ts';

const signMethods = [
  ...(['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512'] as const),
  ...(['EdDSA', 'HS256', 'HS384', 'HS512'] as const),
] as const;

export type AuthTokenSetting =
  /** Tokens signed with a key that is generated when authentication is enabled. They need no key management. */
  | { readonly kind: 'Simple' }
  | {
      readonly kind: 'Jwt';
      readonly signMethod: (typeof signMethods)[number];
      /**
       * At least one of the two files is set. Signing requires the private key file, which holds the secret for HS*.
       */
      readonly publicKeyFile: string | null;
      readonly privateKeyFile: string | null;
      readonly ttlMs: number;
    };

const example = 'simple, or jwt with options such as jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=10m';
const optionNames = ['sign-method', 'pub-key', 'priv-key', 'ttl'] as const;
type Options = { [Name in (typeof optionNames)[number]]?: string };

const DEFAULT_TTL = '5m';
const ttl = durationMs('1s', '365d');

export const authToken: TextType<AuthTokenSetting> = z.string().transform((text, context) => {
  const value = parse(text.trim());
  if (typeof value !== 'string') return value;
  context.addIssue({ code: 'custom', message: value });
  return z.NEVER;
});

/** Returns the setting, or a string that describes the problem. */
function parse(text: string): AuthTokenSetting | string {
  const [kind, ...parts] = text.split(',').map((part) => part.trim());
  if (kind === 'simple') return parts.length === 0 ? { kind: 'Simple' } : 'must not have options after simple';
  if (kind !== 'jwt') return `must be ${example}`;
  const options = readOptions(parts);
  return typeof options === 'string' ? options : jwt(options);
}

function readOptions(parts: readonly string[]): Options | string {
  const options: Options = {};
  for (const part of parts) {
    const [name = '', value = ''] = part.split(/=(.*)/s);
    const known = optionNames.find((one) => one === name);
    if (known === undefined) return `must have only the options ${optionNames.join(', ')}, each as NAME=VALUE`;
    if (value === '') return `must have a value for ${name}`;
    if (options[known] !== undefined) return `must set ${name} only once`;
    options[known] = value;
  }
  return options;
}

function jwt(options: Options): AuthTokenSetting | string {
  const signMethod = signMethods.find((method) => method === options['sign-method']);
  if (signMethod === undefined) return `must set sign-method to one of ${signMethods.join(', ')}`;
  const ttlMs = ttl.safeParse(options.ttl ?? DEFAULT_TTL);
  if (!ttlMs.success) return `must set ttl to ${ttlMs.error.issues[0]!.message.replace('must be ', '')}`;
  const publicKeyFile = options['pub-key'] ?? null;
  const privateKeyFile = options['priv-key'] ?? null;
  if (signMethod.startsWith('HS')) {
    // HMAC has no key pair. Reject pub-key, so that a public key cannot become the secret by mistake.
    if (publicKeyFile !== null)
      return `must not set pub-key with ${signMethod}, which uses only the secret in priv-key`;
    if (privateKeyFile === null) return `must set priv-key to the file that contains the ${signMethod} secret`;
  } else if (publicKeyFile === null && privateKeyFile === null) {
    return 'must set priv-key to sign and verify tokens, or pub-key to only verify them';
  }
  return { kind: 'Jwt', signMethod, publicKeyFile, privateKeyFile, ttlMs: ttlMs.data };
}
