/**
 * The logged-in user. The name, password and token are kept only in memory, so reloading the page logs out. The token
 * is short-lived, so access ends soon after the page has forgotten the password.
 */

/** @typedef {{ permType?: 'READ' | 'WRITE' | 'READWRITE', key?: string, range_end?: string }} Permission keys in base64 */

export const noQuorumText =
  'Nobody can log in while this member has no leader, because only a quorum can confirm that a password is current.';

/** Dispatches `start` after a login, `renew` after a new token for the same user, and `end`. */
export const session = new EventTarget();

/** A short-lived token lasts five minutes. Renewing it early keeps the page working through a brief loss of quorum. */
const renewalIntervalMs = 120_000;

/** @type {{ name: string, password: string, token: string } | null} */
let user = null;
/** @type {Promise<boolean> | null} */
let renewal = null;
/** @type {ReturnType<typeof setInterval> | undefined} */
let renewalTimer;

/** The member has rejected the request, and would reject it again. */
class Rejected extends Error {}

/** The member is down, or has no quorum. */
export class Unavailable extends Error {}

/** @param {string} name @param {string} password @throws {Error} if the name or password is wrong */
export async function logIn(name, password) {
  const token = await requestToken(name, password);
  // The page must forget what the previous user has seen.
  endSession();
  user = { name, password, token };
  renewalTimer = setInterval(() => logInAgain().catch(() => undefined), renewalIntervalMs);
  session.dispatchEvent(new Event('start'));
}

/**
 * Gets a new token for the same user. A refusal, as after a password change, ends the session.
 * @returns {Promise<boolean>} false if there is no session any more
 * @throws {Error} if the member cannot check the password now
 */
export function logInAgain() {
  renewal ??= renew().finally(() => {
    renewal = null;
  });
  return renewal;
}

async function renew() {
  const renewed = user;
  if (renewed === null) return false;
  try {
    renewed.token = await requestToken(renewed.name, renewed.password);
  } catch (error) {
    if (!(error instanceof Rejected)) throw error;
    if (user === renewed) endSession();
  }
  if (user !== renewed) return false;
  session.dispatchEvent(new Event('renew'));
  return true;
}

export function endSession() {
  if (user === null) return;
  user = null;
  clearInterval(renewalTimer);
  session.dispatchEvent(new Event('end'));
}

/** @param {string} name @param {string} password @returns {Promise<string>} */
async function requestToken(name, password) {
  return (await callAuth('authenticate', { name, password }, { 'grpc-metadata-short-lived-token': 'true' })).token;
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

/** @param {string} path @param {object} request @param {Record<string, string>} headers */
async function callAuth(path, request, headers) {
  const init = { method: 'POST', headers, body: JSON.stringify(request), signal: AbortSignal.timeout(30_000) };
  const response = await fetch(`v3/auth/${path}`, init).catch(() => {
    throw new Unavailable(`no response from ${location.host}`);
  });
  const reply = await response.json().catch(() => null);
  if (response.ok && reply !== null) return reply;
  if (typeof reply?.message !== 'string') throw new Error(`the member returned HTTP ${response.status}`);
  const message = reply.message.replace(/^etcdserver: /, '');
  if (response.status === 400) throw new Rejected(message);
  if (response.status === 503 || response.status === 504) throw new Unavailable(`${message}. ${noQuorumText}`);
  throw new Error(message);
}

/** @returns {Record<string, string>} */
export function userHeaders() {
  return user === null ? {} : { authorization: `Bearer ${user.token}` };
}

export function userName() {
  return user?.name ?? null;
}
