/** A random workload of everything that reaches etcd's WAL, including requests that etcd rejects when it applies them. */
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import fc from '../../fast-check.ts';
import { authRequest } from '../differential/auth-requests.ts';
import { bytes, compactRequest, hasEmptyRange, keyRequest, leaseRequest } from '../differential/requests.ts';
import { type Request, Side } from '../differential/side.ts';
import { logIn, ROOT_PASSWORD } from './contents.ts';

export const PASSWORDS: readonly string[] = ['p', 'q'];

export type Step = { readonly user: string; readonly request: Request };

const request = (path: string, type: string, message: Message): Request => ({ path, type: `${type}Request`, message });
const alarm = (action: number): Request => request('Maintenance/Alarm', 'Alarm', { action, memberID: 1n, alarm: 1 });
const [RAISE_NOSPACE, CLEAR_NOSPACE] = [alarm(1), alarm(2)];
const asRoot = (one: Request): Step => ({ user: 'root', request: one });

/** Creates root, and a user `w` that may write the keys from `a` up to `c`. The random requests change neither. */
export const SETUP: readonly Step[] = [
  request('Auth/UserAdd', 'AuthUserAdd', { name: 'root', password: ROOT_PASSWORD }),
  request('Auth/UserGrantRole', 'AuthUserGrantRole', { user: 'root', role: 'root' }),
  request('Auth/UserAdd', 'AuthUserAdd', { name: 'w', password: 'p' }),
  request('Auth/RoleAdd', 'AuthRoleAdd', { name: 'w' }),
  request('Auth/RoleGrantPermission', 'AuthRoleGrantPermission', {
    name: 'w',
    perm: { permType: 2, key: bytes('a'), range_end: bytes('c') },
  }),
  request('Auth/UserGrantRole', 'AuthUserGrantRole', { user: 'w', role: 'w' }),
  request('Auth/UserAdd', 'AuthUserAdd', { name: 'certified', options: { no_password: true } }),
].map(asRoot);

export const ENABLE_AUTH: Step = asRoot(request('Auth/AuthEnable', 'AuthEnable', {}));

const passwordChange = fc
  .record({ name: fc.constantFrom('u', 'v', 'certified'), password: fc.constantFrom(...PASSWORDS) })
  .map((message) => request('Auth/UserChangePassword', 'AuthUserChangePassword', message));
const longLease = leaseRequest
  .filter(({ path }) => /Grant|Revoke/.test(path))
  .map((one) => (one.message['TTL'] === 100n ? { ...one, message: { ...one.message, TTL: 5000n } } : one));
const keepsRoot = ({ path, message }: Request): boolean =>
  !(/Delete|Revoke/.test(path) && [message['name'], message['role']].includes('root'));

const operationsOf = ({ success = [], failure = [] }: Message): Message[] => [...success, ...failure];

/** Whether all etcd releases apply the transaction alike. The import refuses the others, which a unit test covers. */
function isUnambiguous({ user, request: { path, message } }: Step, isOutOfSpace: boolean): boolean {
  if (path !== 'KV/Txn') return true;
  const operations = operationsOf(message);
  if (operations.some((one) => one['request_txn']) && (user !== 'root' || isOutOfSpace)) return false;
  const isPlain = ({ request_put: put }: Message): boolean => !put?.lease && !put?.prev_kv;
  return user === 'root' || (operations.every(isPlain) && !hasEmptyRange(message));
}

/** @param withCommits whether to include the requests that make etcd commit its database */
export async function randomSteps(seed: number, count: number, withCommits: boolean): Promise<Step[]> {
  const committing = withCommits ? 1 : 0;
  const anyRequest = fc.oneof(
    { weight: 60, arbitrary: keyRequest.filter(({ path }) => path !== 'KV/Range') },
    { weight: 8, arbitrary: longLease.filter(({ path }) => withCommits || path.endsWith('Grant')) },
    { weight: 20 * committing, arbitrary: authRequest.filter(keepsRoot) },
    { weight: 2 * committing, arbitrary: passwordChange },
    { weight: 2 * committing, arbitrary: compactRequest },
    { weight: 3 * committing, arbitrary: fc.constantFrom(RAISE_NOSPACE, CLEAR_NOSPACE, CLEAR_NOSPACE, CLEAR_NOSPACE) },
    { weight: 2 * committing, arbitrary: fc.constant(ENABLE_AUTH.request) },
  );
  const user = fc.constantFrom('root', 'root', 'root', 'w', 'w', 'u');
  let isOutOfSpace = false;
  const drawn = await fc.sample(fc.noBias(fc.record({ user, request: anyRequest })), { seed, numRuns: count });
  const steps = drawn
    .map((step) => (step.request.path === 'Maintenance/Alarm' ? asRoot(step.request) : step))
    .filter((step) => {
      if (step.request.path === 'Maintenance/Alarm') isOutOfSpace = step.request === RAISE_NOSPACE;
      return isUnambiguous(step, isOutOfSpace);
    });
  return withCommits ? [...steps, asRoot(CLEAR_NOSPACE)] : steps;
}

/**
 * Removes the reads from transactions. When etcd 3.6 replays its WAL it skips them, and so applies transactions that
 * had failed.
 */
export function withoutReads({ user, request: one }: Step): Step {
  if (one.path !== 'KV/Txn') return { user, request: one };
  const writes = (branch: string): Message[] => one.message[branch].filter((op: Message) => !op['request_range']);
  const message = { ...one.message, success: writes('success'), failure: writes('failure') };
  return { user, request: { ...one, message } };
}

/** Runs the steps, and returns the errors that etcd responded with. */
export async function runSteps(url: string, steps: readonly Step[]): Promise<Set<string>> {
  const side = await Side.connect(url);
  const errors = new Set<string>();
  const tokens = new Map<string, string | undefined>();
  for (const { user, request: one } of steps) {
    if (!tokens.has(user)) tokens.set(user, await logIn(side, user, user === 'root' ? ROOT_PASSWORD : 'p'));
    const response = await side.ask(one, tokens.get(user));
    if (one.path.startsWith('Auth/')) tokens.clear();
    if ('error' in response) errors.add(response.error.replace(/^\d+ etcdserver: /, ''));
    // Let the relative revisions of later requests follow the store's revision.
    else if (one.path === 'KV/Put') side.base = BigInt(Math.max(0, revisionOf(response.message, side) - 10));
  }
  side.close();
  return errors;
}

function revisionOf(relativeReply: unknown, { base }: Side): number {
  return Number(base) + Number((relativeReply as Message)['header'].revision.slice(1));
}
