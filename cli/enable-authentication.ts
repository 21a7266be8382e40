/** Enables authentication without locking the administrator out. */
import { randomUUID, X509Certificate } from 'node:crypto';
import { QuorateError } from '../client/errors.ts';
import type { AuthApi } from '../client/gateway/auth-api.ts';
import { checked, readPem } from '../node/transport/tls/pem-files.ts';
import { UserError } from '../platform/text/user-error.ts';
import type { ConnectionOptions } from './connection.ts';
import { connectToUsers } from './users.ts';

export async function enableAuthentication(users: AuthApi): Promise<void> {
  try {
    await users.change('enable', {});
  } catch (error) {
    const { message } = error as Error;
    if (message.includes('root user does not exist'))
      throw new UserError(`${message}: add it with: quorate user add root, or pass --grant-root with a certificate`);
    if (!message.includes('root user does not have root role')) throw error;
    await users.change('user/grant', { user: 'root', role: 'root' });
    await users.change('enable', {});
  }
}

/**
 * Gives the root role to the user of the client certificate, and enables authentication. It can be repeated.
 *
 * Only enabled authentication shows whether the members identify users by their certificates. So a missing root gets a
 * random password, with which this function undoes its change if they do not.
 *
 * @returns the name of that user
 */
export async function enableForCertificate(users: AuthApi, options: ConnectionOptions): Promise<string> {
  const name = userOfCertificate(options);
  const existing = await listUsers(users);
  if (name !== 'root') {
    if (!existing.includes(name)) await users.change('user/add', { name, options: { no_password: true } });
    await users.change('user/grant', { user: name, role: 'root' });
  }
  const root = existing.includes('root') ? null : { name: 'root', password: randomUUID() };
  if (root !== null) await users.change('user/add', root);
  await enableAuthentication(users);
  if (await isAdministrator(users)) return name;

  const problem = `the members do not identify user '${name}' by ${options.cert}: they need https, and --client-tls-ca or etcd's --client-cert-auth`;
  if (root === null) throw new UserError(`authentication is enabled, but ${problem}. Pass --user root`);
  await (await connectToUsers({ ...options, user: root })).setEnabled(false);
  await users.change('user/delete', { name: root.name });
  throw new UserError(`authentication is disabled again, because ${problem}`);
}

function userOfCertificate({ cert }: ConnectionOptions): string {
  if (cert === undefined) throw new UserError('--grant-root requires a certificate: pass --connection or --cert', 2);
  const pem = readPem('cert', cert);
  const name = checked('cert', cert, () => new X509Certificate(pem)).toLegacyObject().subject?.CN;
  if (typeof name === 'string') return name;
  throw new UserError(`${cert} must have exactly one common name, which names its user: use another certificate`);
}

async function listUsers(users: AuthApi): Promise<string[]> {
  return (await users.read<{ users?: string[] }>('user/list', {})).users ?? [];
}

async function isAdministrator(users: AuthApi): Promise<boolean> {
  try {
    await listUsers(users);
    return true;
  } catch (error) {
    if (error instanceof QuorateError && error.code === 'unauthenticated') return false;
    throw error;
  }
}
