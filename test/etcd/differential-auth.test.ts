/** Compares authentication and authorization with etcd: the same requests from the same callers, field by field. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import fc from '../fast-check.ts';
import { seed } from '../seed.ts';
import { authRequest } from './differential/auth-requests.ts';
import { BothSides } from './differential/both-sides.ts';
import { comparable, hasEmptyRange, hasKey, keyRequest, leaseRequest } from './differential/requests.ts';
import { reset } from './differential/reset.ts';
import type { Reply, Request, Side } from './differential/side.ts';

const RUNS = 20;
/** The time limit for all runs. A busy machine completes fewer runs. */
const MOST_MS = 30_000;

let sides: BothSides;

before(async () => {
  sides = await BothSides.start(['--bcrypt-cost=4']);
});

after(async () => {
  await sides.remove();
});

const NO_TOKEN = 'not a token';
const ROOT = { name: 'root', password: 'secret' };

type Caller = 'root' | 'u' | 'v' | null;
type Step = { readonly caller: Caller; readonly request: Request };

const caller: fc.Arbitrary<Caller> = fc.oneof(
  { weight: 3, arbitrary: fc.constant('root' as const) },
  { weight: 6, arbitrary: fc.constantFrom('u' as const, 'v' as const) },
  { weight: 1, arbitrary: fc.constant(null) },
);
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      caller: fc.oneof({ weight: 6, arbitrary: fc.constant('root' as const) }, { weight: 1, arbitrary: caller }),
      request: authRequest,
    }),
  },
  { weight: 4, arbitrary: fc.record({ caller, request: keyRequest.filter(({ message }) => !hasEmptyRange(message)) }) },
  { weight: 1, arbitrary: fc.record({ caller, request: leaseRequest }) },
);

test('users, roles and permissions behave as in etcd', async () => {
  const { theirs, ours } = sides;
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30, size: 'max' }), async (steps) => {
      await Promise.all([start(theirs), start(ours)]);
      let tokens = new Map<Caller, [Reply, Reply]>();
      const both = (run: (side: Side) => Promise<Reply>): Promise<[Reply, Reply]> =>
        Promise.all([run(theirs), run(ours)]);
      for (const { caller: name, request } of steps) {
        let given: readonly [string | undefined, string | undefined] = [undefined, undefined];
        if (name !== null) {
          const found =
            tokens.get(name) ??
            (await both((side) =>
              side.ask({
                path: 'Auth/Authenticate',
                type: 'AuthenticateRequest',
                message: { name, password: name === 'root' ? 'secret' : 'p' },
              }),
            ));
          tokens.set(name, found);
          assert.deepEqual(
            withoutToken(found[1]),
            withoutToken(found[0]),
            `another answer to ${name} who shows a password`,
          );
          if (!('error' in found[0])) given = found.map((response) => tokenOf(response)) as [string, string];
          else given = [NO_TOKEN, NO_TOKEN];
        }
        const hasToken = (given[0] ?? NO_TOKEN) !== NO_TOKEN;
        // etcd allows any caller to run a transaction without keys.
        if (!hasToken && request.path === 'KV/Txn' && !hasKey(request.message)) continue;
        if (sides.isEtcdOlder && name !== 'root' && isOtherBefore37(request, hasToken)) continue;
        const [expected, actual] = (
          await Promise.all([theirs.ask(request, given[0]), ours.ask(request, given[1])])
        ).map((response) => comparable(response, request)) as [Reply, Reply];
        assert.deepEqual(actual, expected, `another answer to ${request.path} by ${name}`);
        if (request.path.startsWith('Auth/')) tokens = new Map();
      }
    }),
    { numRuns: RUNS, seed, plugins: [fc.interruptAfterTimeLimit(MOST_MS)] },
  );
});

function tokenOf(response: Reply): string {
  return 'error' in response ? '' : (response.message as Message)['token'];
}

/**
 * Whether an older etcd responds differently to this request. Before 3.7, only root can read users. Early 3.6 releases
 * allow most lease requests from any caller. In transactions, they do not check nested operations, and check only write
 * permission for puts.
 */
function isOtherBefore37({ path, message }: Request, hasToken: boolean): boolean {
  if (path === 'Auth/AuthStatus' || path === 'Lease/LeaseKeepAlive' || path === 'Lease/LeaseLeases') return true;
  if (path.startsWith('Lease/')) return !hasToken;
  const { success = [], failure = [] } = message;
  return [...success, ...failure].some(
    ({ request_txn: nested, request_put: put }: Message) =>
      hasKey(nested) || (put !== undefined && (put.prev_kv || put.lease !== 0n)),
  );
}

function withoutToken(response: Reply): Reply {
  return 'error' in response ? response : { message: { ...(response.message as Message), token: '' } };
}

/** Starts a run with no keys or leases, the user root, the user `u` with role `r`, and authentication enabled. */
async function start(side: Side): Promise<void> {
  const shown = await side.ask({ path: 'Auth/Authenticate', type: 'AuthenticateRequest', message: ROOT });
  if (!('error' in shown)) await side.raw('Auth/AuthDisable', 'AuthDisableRequest', {}, tokenOf(shown));
  await reset(side);
  const { users } = await side.raw('Auth/UserList', 'AuthUserListRequest', {});
  for (const name of users) await side.raw('Auth/UserDelete', 'AuthUserDeleteRequest', { name });
  const { roles } = await side.raw('Auth/RoleList', 'AuthRoleListRequest', {});
  for (const role of roles) await side.raw('Auth/RoleDelete', 'AuthRoleDeleteRequest', { role });
  await side.raw('Auth/UserAdd', 'AuthUserAddRequest', ROOT);
  await side.raw('Auth/RoleAdd', 'AuthRoleAddRequest', { name: 'root' });
  await side.raw('Auth/UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'root', role: 'root' });
  await side.raw('Auth/UserAdd', 'AuthUserAddRequest', { name: 'u', password: 'p' });
  await side.raw('Auth/RoleAdd', 'AuthRoleAddRequest', { name: 'r' });
  await side.raw('Auth/UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'u', role: 'r' });
  const perm = { permType: 2, key: Buffer.from('a'), range_end: Buffer.from('b') };
  await side.raw('Auth/RoleGrantPermission', 'AuthRoleGrantPermissionRequest', { name: 'r', perm });
  await side.raw('Auth/AuthEnable', 'AuthEnableRequest', {});
}
