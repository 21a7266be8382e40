// @test {"needs": ["go"], "releaseOnly": true}

/**
 * Makes every unary call on an unhealthy member of etcd 3.7.5 and of `quorate etcd`, and compares what etcd's Go client
 * does with the responses.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GrpcError } from '../../../node/etcd/grpc/status.ts';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { until } from '../../harness/until.ts';
import { buildProgram } from '../suite/etcd-suite.ts';
import { rpcNamed, rpcs } from '../wire/rpcs.ts';
import { type Objects, requestsOn } from './calls.ts';
import { type Differences, ON_LEARNER, WITHOUT_LEADER } from './differences.ts';
import { reactionTo, SUCCEEDS, WAITS } from './reaction.ts';
import { onLearner, onRemovedMember, type Program, type Scene, withNoSpaceAlarm, withoutLeader } from './scene.ts';

/** Far above the servers' request timeout. etcd lets some calls wait as long as the client does. */
const DEADLINE_MS = 40_000;
const PROGRAMS: Readonly<Record<'etcd' | 'quorate', Program>> = {
  etcd: [await buildProgram('server')],
  quorate: [process.execPath, CLI, 'etcd'],
};
const CALLS = Object.keys(requestsOn({ proclaiming: {} } as Objects));

type Errors = ReadonlyMap<string, GrpcError | null>;

const rpcOf = (call: string): string => call.split(' ')[0]!;

async function errorOf({ connection, objects }: Scene, call: string, headers = {}): Promise<GrpcError | null> {
  const { grpcPath, requestType, responseType } = rpcNamed(rpcOf(call));
  const method = { path: grpcPath.slice(1), request: requestType.fullName, reply: responseType.fullName };
  try {
    await connection.call(method, requestsOn(objects)[call]!, headers, DEADLINE_MS);
    return null;
  } catch (error) {
    if (error instanceof GrpcError) return error;
    throw error;
  }
}

async function callAtOnce(scene: Scene, headers = {}): Promise<Errors> {
  return new Map(await Promise.all(CALLS.map(async (call) => [call, await errorOf(scene, call, headers)] as const)));
}

/** etcd drops a membership change that arrives while another is in progress. */
async function callInTurn(scene: Scene): Promise<Errors> {
  const errors = new Map<string, GrpcError | null>();
  for (const call of CALLS) errors.set(call, await errorOf(scene, call));
  return errors;
}

/** Repeats all calls, and returns the last round first. That one has found the connection closed. */
async function callUntilClosed(scene: Scene): Promise<Errors[]> {
  const rounds: Errors[] = [];
  await until('the member to close its connections', async () => {
    const wasOpen = scene.connection.isOpen;
    rounds.unshift(await callAtOnce(scene));
    return !wasOpen;
  });
  return rounds;
}

function onBoth<T>(observe: (program: Program) => Promise<T>): Promise<[etcd: T, quorate: T]> {
  return Promise.all([observe(PROGRAMS.etcd), observe(PROGRAMS.quorate)]);
}

function reactionOf(errors: Errors, call: string): string {
  return reactionTo(rpcOf(call), errors.get(call)!);
}

function differencesOf(onEtcd: Errors, onQuorate: Errors): Differences {
  const rows = CALLS.map(
    (call) => [call, { etcd: reactionOf(onEtcd, call), quorate: reactionOf(onQuorate, call) }] as const,
  );
  return Object.fromEntries(rows.filter(([, { etcd, quorate }]) => etcd !== quorate));
}

const STATES: Readonly<Record<string, (t: TestContext) => Promise<void>>> = {
  'without a leader, with and without hasleader': async (t) => {
    const [etcd, quorate] = await onBoth(async (program) => {
      const scene = await withoutLeader(t, program);
      return { refused: await callAtOnce(scene, { hasleader: 'true' }), waited: await callAtOnce(scene) };
    });
    assert.deepEqual(quorate.refused, etcd.refused);
    assert.deepEqual(differencesOf(etcd.waited, quorate.waited), WITHOUT_LEADER);
  },
  'under a NOSPACE alarm': async (t) => {
    const [etcd, quorate] = await onBoth(async (program) => callInTurn(await withNoSpaceAlarm(t, program)));
    assert.match(etcd.get('KV.Put')!.message, /database space exceeded/);
    assert.deepEqual(differencesOf(etcd, quorate), {});
  },
  'on a learner': async (t) => {
    const sides = await onBoth(async (program) => callInTurn(await onLearner(t, program)));
    assert.deepEqual(differencesOf(...sides), ON_LEARNER);
  },
  // Both servers exit, and the responses until then depend on timing. So etcd's only stable one is a lost connection.
  'on a removed member, until it exits': async (t) => {
    const [[lost], rounds] = await onBoth(async (program) => callUntilClosed(await onRemovedMember(t, program)));
    // A member that has not learned of its removal responds as any follower, which rejects these when they are repeated.
    const retried = CALLS.filter(
      (call) => reactionOf(lost!, call) === WAITS && !/LeaseGrant|LeaseRevoke|MoveLeader/.test(call),
    );
    assert.ok(retried.includes('KV.Range'));
    for (const errors of rounds) {
      const failed = retried.filter((call) => ![SUCCEEDS, WAITS].includes(reactionOf(errors, call)));
      assert.deepEqual(
        failed.map((call) => `${call}: ${errors.get(call)}`),
        [],
      );
    }
  },
};

test('every unary RPC has a request', () => {
  const unary = rpcs.filter(({ streamsRequests, streamsResponses }) => !streamsRequests && !streamsResponses);
  assert.deepEqual(new Set(CALLS.map(rpcOf)), new Set(unary.map(({ name }) => name)));
});

test("etcd's Go client reacts as on etcd", { concurrency: 2 }, async (t) => {
  await Promise.all(Object.entries(STATES).map(([name, compare]) => t.test(name, compare)));
});
