/** Creates users on members of a release, and checks their logins and permissions after the upgrade. */
import assert from 'node:assert/strict';
import { type Client, createClient } from '../../client/index.ts';

export const ROOT = { name: 'root', password: 'of the administrator' };
const READER = { name: 'reader', password: 'of somebody who may read' };
const READABLE = 'public/';

/**
 * Enables authentication, after which every call needs a user.
 *
 * @param send a `fetch` that adds the admin credentials
 */
export async function enableUsers(endpoint: string, send: typeof fetch = fetch): Promise<void> {
  await addUsers(endpoint, send);
  await enableAuthentication(endpoint, send);
}

export async function addUsers(endpoint: string, send: typeof fetch = fetch): Promise<void> {
  const call = (path: string, body: object): Promise<unknown> => authCall(endpoint, path, body, send);
  await createClient({ endpoints: [endpoint], fetch: send }).put(`${READABLE}notice`, 'for everybody');
  for (const user of [ROOT, READER]) {
    await call('user/add', user);
    await call('role/add', { name: user.name });
    await call('user/grant', { user: user.name, role: user.name });
  }
  const perm = { permType: 'READ', key: base64(READABLE), range_end: base64('public0') };
  await call('role/grant', { name: READER.name, perm });
}

export async function enableAuthentication(endpoint: string, send: typeof fetch = fetch): Promise<void> {
  await authCall(endpoint, 'enable', {}, send);
}

/** The client logs in again when the upgraded cluster replaces its signing key. */
export function administrator(endpoints: readonly string[]): Client {
  return createClient({ endpoints, user: ROOT.name, password: ROOT.password });
}

export async function assertHasUsers(endpoint: string, send: typeof fetch = fetch): Promise<void> {
  const anybody = createClient({ endpoints: [endpoint], fetch: send });
  await assert.rejects(anybody.get(`${READABLE}notice`), { code: 'unauthenticated' });
  await assert.rejects(tokenOf(endpoint, { ...READER, password: 'wrong' }, send), /invalid user ID or password/);
  const token = await tokenOf(endpoint, READER, send);
  const reader = createClient({ endpoints: [endpoint], token, fetch: send });
  assert.equal((await reader.get(`${READABLE}notice`))?.value, 'for everybody');
  await assert.rejects(reader.put(`${READABLE}notice`, 'changed'), { code: 'permission_denied' });
  await assert.rejects(reader.get('private'), { code: 'permission_denied' });
}

/** This member's hash of all keys at a revision. */
export async function hashOfKeys(endpoint: string, revision: number): Promise<string> {
  const token = await tokenOf(endpoint, ROOT);
  const response = await fetch(`${endpoint}/v3/maintenance/hashkv`, {
    method: 'POST',
    headers: { authorization: token },
    body: JSON.stringify({ revision }),
  });
  const { hash } = (await response.json()) as { hash?: string };
  assert.ok(hash !== undefined, `no hash: ${response.status}`);
  return hash;
}

async function tokenOf(endpoint: string, user: typeof ROOT, send?: typeof fetch): Promise<string> {
  return ((await authCall(endpoint, 'authenticate', user, send)) as { token: string }).token;
}

async function authCall(endpoint: string, path: string, body: object, send = fetch): Promise<unknown> {
  const response = await send(`${endpoint}/v3/auth/${path}`, { method: 'POST', body: JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, `${path}: ${text}`);
  return JSON.parse(text);
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
