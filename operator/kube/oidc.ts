/**
 * The `oidc` auth provider of a kubeconfig. client-node decides when the ID token needs a refresh. This module
 * implements the refresh itself, because the refresh in client-node 2.0.1 always fails (it gives openid-client a string
 * instead of a URL), omits the client secret, and does not save the new tokens.
 */
import { constants } from 'node:fs';
import { access, readFile, realpath, rename, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Agent, fetch } from 'undici';
import { parseDocument } from 'yaml';
import { type CustomFetch, customFetch, discovery, OpenIDConnectAuth, refreshTokenGrant } from './client-node.ts';
import type { KubeconfigUser } from './kubeconfig-file.ts';

type OidcConfig = Readonly<Record<string, string | undefined>>;

interface Tokens {
  readonly id_token: string;
  readonly refresh_token: string;
  /** In seconds since the epoch. */
  readonly expires_at: number;
}

/** Returns a function that yields a valid ID token. The function's error messages are meant for users. */
export function oidcToken(user: KubeconfigUser): () => Promise<string> {
  const given = (user.authProvider as { readonly config?: OidcConfig | null }).config ?? {};
  // client-node updates this object. It refreshes an unreadable ID token but not a missing one, hence the placeholder.
  const config = { ...given, 'id-token': given['id-token'] || 'missing' };
  const provider = new OpenIDConnectAuth();
  const client = {
    refresh: async (refreshToken: string): Promise<Tokens> => {
      const tokens = await refresh(given, refreshToken, path.dirname(user.file));
      await save(user, tokens);
      return tokens;
    },
  };
  const current = async (): Promise<string> => {
    const headers: { Authorization?: string } = {};
    try {
      await provider.applyAuthentication({ name: user.name, authProvider: { config } }, { headers }, client);
      if (headers.Authorization === undefined) {
        throw new Error('it is missing or expired, and a refresh requires idp-issuer-url, client-id and refresh-token');
      }
    } catch (error) {
      throw new Error(`kubeconfig: user ${user.name}: no valid OIDC id-token: ${reasonOf(error)}; log in again`);
    }
    return config['id-token'];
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

async function refresh(config: OidcConfig, refreshToken: string, directory: string): Promise<Tokens> {
  const { 'idp-certificate-authority': caFile, 'idp-certificate-authority-data': caData } = config;
  const ca = caData ? Buffer.from(caData, 'base64') : caFile && (await readFile(path.resolve(directory, caFile)));
  const dispatcher = new Agent(ca ? { connect: { ca } } : {});
  const send = (url: string, options: object) => fetch(url, { ...options, dispatcher });
  try {
    const issuer = await discovery(
      new URL(config['idp-issuer-url']!),
      config['client-id']!,
      config['client-secret'] || undefined,
      undefined,
      { [customFetch]: send as unknown as CustomFetch },
    );
    const { id_token, refresh_token = refreshToken } = await refreshTokenGrant(issuer, refreshToken);
    if (id_token === undefined) throw new Error('the issuer returned none');
    return { id_token, refresh_token, expires_at: OpenIDConnectAuth.expirationFromToken(id_token) };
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
  const document = parseDocument(await readFile(target, 'utf8'));
  const { users } = (document.toJS() ?? {}) as { readonly users?: readonly ({ readonly name?: string } | null)[] };
  const index = users?.findIndex((user) => user?.name === name) ?? -1;
  const place = ['users', index, 'user', 'auth-provider', 'config'];
  if (!document.hasIn(place)) return;
  document.setIn([...place, 'id-token'], tokens.id_token);
  document.setIn([...place, 'refresh-token'], tokens.refresh_token);
  const temporary = `${target}.${process.pid}.tmp`;
  const { mode } = await stat(target);
  await writeFile(temporary, document.toString({ lineWidth: 0 }), { mode, flush: true });
  await rename(temporary, target);
}

/** Adds the OAuth error code, such as `invalid_grant`, or the network error behind "fetch failed". */
function reasonOf(error: unknown): string {
  const { message, error: code, cause } = error as Error & { readonly error?: string };
  const detail = code ?? (cause instanceof Error ? cause.message : '');
  return detail ? `${message} (${detail})` : message;
}
