/**
 * The `oidc` auth provider of a kubeconfig. The refresh in client-node 2.0.1 always fails (it gives openid-client a
 * string instead of a URL), omits the client secret, and does not save the new tokens.
 */
import { constants } from 'node:fs';
import { access, readFile, realpath, stat } from 'node:fs/promises';
import path from 'node:path';
import * as openid from 'openid-client';
import { Agent, fetch } from 'undici';
import { parseDocument } from 'yaml';
import { outgoingTlsOptions } from '../../client/tls-options.ts';
import { writeAtomically } from '../../platform/process/atomic-files.ts';
import { documentText } from '../../platform/text/utf8.ts';
import { utf8Pem } from './api-server.ts';

type OidcConfig = Readonly<Record<string, string | undefined>>;
type Tokens = { readonly 'id-token': string; readonly 'refresh-token': string };
/** A user's name, and the kubeconfig that defines it. */
type KubeconfigUser = { readonly name: string; readonly file: string };

/** Returns a function that yields a valid ID token. The function's error messages are meant for users. */
export function oidcToken(user: KubeconfigUser, given: OidcConfig): () => Promise<string> {
  let config = given;
  const current = async (): Promise<string> => {
    if (isUnexpired(config['id-token'])) return config['id-token']!;
    try {
      const tokens = await refresh(config, path.dirname(user.file));
      config = { ...config, ...tokens };
      await save(user, tokens);
      return tokens['id-token'];
    } catch (error) {
      throw new Error(`kubeconfig: user ${user.name}: no valid OIDC id-token: ${reasonOf(error)}; log in again`);
    }
  };
  // Concurrent requests share one refresh, because an issuer may accept each refresh token only once.
  let running: Promise<string> | null = null;
  return () => {
    running ??= current().finally(() => {
      running = null;
    });
    return running;
  };
}

function isUnexpired(idToken = ''): boolean {
  try {
    const { exp } = JSON.parse(Buffer.from(idToken.split('.')[1]!, 'base64url').toString()) as { exp?: number };
    return exp === undefined || Date.now() <= exp * 1000;
  } catch {
    return false;
  }
}

async function refresh(config: OidcConfig, directory: string): Promise<Tokens> {
  const { 'idp-issuer-url': issuer, 'client-id': id, 'client-secret': secret, 'refresh-token': refreshToken } = config;
  if (!issuer || !id || !refreshToken) {
    throw new Error('it is missing or expired, and a refresh requires idp-issuer-url, client-id and refresh-token');
  }
  const { 'idp-certificate-authority': caFile, 'idp-certificate-authority-data': caData } = config;
  const ca = caData ? Buffer.from(caData, 'base64') : caFile && (await readFile(path.resolve(directory, caFile)));
  const dispatcher = new Agent(
    ca ? { connect: outgoingTlsOptions({ ca: utf8Pem(ca, 'idp-certificate-authority') }) } : {},
  );
  const send = (url: string, options: object) => fetch(url, { ...options, dispatcher });
  const options = { [openid.customFetch]: send as unknown as openid.CustomFetch };
  const grant = async (method: openid.ClientAuth) =>
    openid.refreshTokenGrant(await openid.discovery(new URL(issuer), id, undefined, method, options), refreshToken);
  try {
    // Like kubectl, try the secret in the Authorization header first, and then in the body.
    const { id_token, refresh_token = refreshToken } = secret
      ? await grant(openid.ClientSecretBasic(secret)).catch(() => grant(openid.ClientSecretPost(secret)))
      : await grant(openid.None());
    if (id_token === undefined) throw new Error('the issuer returned none');
    return { 'id-token': id_token, 'refresh-token': refresh_token };
  } finally {
    await dispatcher.destroy();
  }
}

/**
 * Writes the tokens to the kubeconfig, as kubectl does: the issuer may have revoked the refresh token that is stored
 * there. A read-only kubeconfig, such as a mounted Secret, is left unchanged.
 */
async function save({ file, name }: KubeconfigUser, tokens: Tokens): Promise<void> {
  let target: string;
  try {
    target = await realpath(file);
    await Promise.all([target, path.dirname(target)].map((one) => access(one, constants.W_OK)));
  } catch {
    return;
  }
  const document = parseDocument(documentText(await readFile(target), target));
  const { users } = (document.toJS() ?? {}) as { readonly users?: readonly ({ readonly name?: string } | null)[] };
  const index = users?.findIndex((user) => user?.name === name) ?? -1;
  const place = ['users', index, 'user', 'auth-provider', 'config'];
  if (!document.hasIn(place)) return;
  for (const [key, token] of Object.entries(tokens)) document.setIn([...place, key], token);
  await writeAtomically(target, document.toString({ lineWidth: 0 }), (await stat(target)).mode);
}

/** Adds the OAuth error code, such as `invalid_grant`, or the network error behind "fetch failed". */
function reasonOf(error: unknown): string {
  const { message, error: code, cause } = error as Error & { readonly error?: string };
  const detail = code ?? (cause instanceof Error ? cause.message : '');
  return detail ? `${message} (${detail})` : message;
}
