/** The logged-in user. The name, password and token are kept only in memory, so reloading the page logs out. */

/** @typedef {{ permType?: 'READ' | 'WRITE' | 'READWRITE', key?: string, range_end?: string }} Permission keys in base64 */

/** @type {{ name: string, password: string, token: string } | null} */
let user = null;

/** @throws Error if the name or password is wrong */
export async function logIn(/** @type {string} */ name, /** @type {string} */ password) {
  user = { name, password, token: (await callAuth('authenticate', { name, password })).token };
}

/** @returns {Promise<Permission[] | null>} null without a login, and for the root role */
export async function readPermissions() {
  if (user === null) return null;
  /** @type {{ roles?: string[] }} */
  const { roles = [] } = await callAuth('user/get', { name: user.name }, userHeaders());
  if (roles.includes('root')) return null;
  const replies = await Promise.all(roles.map((role) => callAuth('role/get', { role }, userHeaders())));
  return replies.flatMap(({ perm = [] }) => perm);
}

async function callAuth(/** @type {string} */ path, /** @type {object} */ request, headers = {}) {
  const response = await fetch(`v3/auth/${path}`, { method: 'POST', headers, body: JSON.stringify(request) });
  const reply = await response.json().catch(() => null);
  if (response.ok) return reply;
  throw new Error((reply?.message ?? `the member returned HTTP ${response.status}`).replace(/^etcdserver: /, ''));
}

/** Gets a new token for the same user. Returns false on failure, for example if the password has changed. */
export async function logInAgain() {
  if (user === null) return false;
  return logIn(user.name, user.password).then(
    () => true,
    () => false,
  );
}

/** @returns {Record<string, string>} */
export function userHeaders() {
  return user === null ? {} : { authorization: `Bearer ${user.token}` };
}

export function userName() {
  return user?.name ?? null;
}
