/**
 * The user with whose rights the page reads and writes keys. Name, password and token are in the memory of the page and
 * nowhere else: to reload it is to log out.
 */

/** @type {{ name: string, password: string, token: string } | null} */
let user = null;

/** @throws Error when nobody has this name and password */
export async function logIn(/** @type {string} */ name, /** @type {string} */ password) {
  const response = await fetch('v3/auth/authenticate', { method: 'POST', body: JSON.stringify({ name, password }) });
  const answer = await response.json().catch(() => null);
  if (!response.ok) {
    const message = answer?.message ?? `the member returned HTTP ${response.status}`;
    throw new Error(message.replace(/^etcdserver: /, ''));
  }
  user = { name, password, token: answer.token };
}

/** Fetches another token for the same user. Answers whether there is one: the password may be another by now. */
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
