// @test {"releaseOnly": true}

/**
 * Three teams share a cluster, each through its RaftUser's Secret. Tests permissions, a quota, a wrong password and
 * rotation.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiKeyValue } from '../../client/api/keys.ts';
import { eventually, type KubeJson } from './kubectl.ts';
import {
  changeSpec,
  conditionOf,
  createCluster,
  isSettled,
  type RaftClusterUnderTest,
  readMember,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';
import { restrictedPod } from './restricted-pod.ts';

const teams = ['orders', 'bills', 'stock'] as const;
/** The team with a quota of one key. */
const limitedTeam = 'stock';
/** A command's timeout includes its own startup, and these tests check responses, not latency. */
const TIMEOUT = '--timeout=1m';

test('three teams log in with their Secrets and access their own keys, and a wrong password is rejected', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, name: clusterName } = cluster;
  await createCluster(cluster, { replicas: 3, authentication: 'Disabled' });
  await kubectl.apply(
    ...teams.map((name) => ({
      apiVersion: 'quorate.dev/v1',
      kind: 'RaftUser',
      metadata: { name },
      spec: {
        clusterName,
        permissions: [
          { prefix: `${name}/`, access: 'ReadWrite', ...(name === limitedTeam ? { limits: { keys: 1 } } : {}) },
        ],
      },
    })),
  );
  for (const team of teams) await untilReady(cluster, team, /Permissions are not enforced/);
  assert.equal((await put(cluster, 'before', null, 'anybody', [])).phase, 'Succeeded');

  // With the field unset, the RaftUsers turn authentication on.
  await changeSpec(cluster, { authentication: null });
  await isSettled(cluster);
  for (const team of teams) await untilReady(cluster, team, /logs in with the Secret/);
  const traffic = await startTraffic(cluster, { user: await giveRootPassword(cluster) });
  assert.match((await put(cluster, 'nobody', null, 'anybody', [])).log, /authentication is enabled/);
  assert.equal((await put(cluster, 'orders', 'orders', 'orders/1', [])).phase, 'Succeeded');
  assert.match((await put(cluster, 'elsewhere', 'bills', 'orders/1', [])).log, /lacks write permission on key/);
  const wrong = { name: 'QUORATE_USER', value: `${await loginOf(cluster, 'stock')}-wrong` };
  assert.match((await put(cluster, 'wrong', 'stock', 'stock/1', [wrong])).log, /authentication failed/);

  // A team at its quota is rejected, and the others are unaffected.
  assert.equal((await put(cluster, 'first', limitedTeam, 'stock/1', [])).phase, 'Succeeded');
  assert.match((await put(cluster, 'second', limitedTeam, 'stock/2', [])).log, /'stock\/' has 1 of 1 keys/);
  assert.equal((await put(cluster, 'unlimited', 'bills', 'bills/1', [])).phase, 'Succeeded');
  assert.equal((await put(cluster, 'unlimited-too', 'orders', 'orders/4', [])).phase, 'Succeeded');

  // After a rotation, the previous password still works for running pods.
  const before = await loginOf(cluster, 'orders');
  await kubectl.run(['delete', 'secret', 'orders-quorate']);
  await eventually('another password', 60_000, async () => (await loginOf(cluster, 'orders')) !== before);
  await untilReady(cluster, 'orders', /logs in/);
  const old = { name: 'QUORATE_USER', value: before };
  assert.equal((await put(cluster, 'old', 'orders', 'orders/2', [old])).phase, 'Succeeded');
  assert.equal((await put(cluster, 'new', 'orders', 'orders/3', [])).phase, 'Succeeded');
  await traffic.keepsRevisions();
  await traffic.verify();

  await changeSpec(cluster, { authentication: 'Disabled' });
  await untilCluster(cluster, 'nothing to do', ({ status }) => status?.plan?.action === 'Steady');
  await eventually('everybody to be let in again', 120_000, async () => {
    const pod = `again-${Date.now()}`;
    return (await put(cluster, pod, null, 'anybody', [])).phase === 'Succeeded';
  });
  assert.deepEqual(
    await keysOf(cluster),
    ['anybody', 'bills/1', 'orders/1', 'orders/2', 'orders/3', 'orders/4', 'stock/1'],
    'what was acknowledged to a team is there, and nothing that was refused',
  );
});

test('an application with a client certificate accesses its own keys, and has no admin permissions', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, name: clusterName } = cluster;
  const client = { mode: 'OperatorManaged', clientCertificates: 'Required' } as const;
  await createCluster(cluster, { replicas: 1, tls: { client }, authentication: 'Enabled' });
  await kubectl.apply({
    apiVersion: 'quorate.dev/v1',
    kind: 'RaftUser',
    metadata: { name: 'orders' },
    spec: { clusterName, authentication: 'Certificate', permissions: [{ prefix: 'orders/', access: 'ReadWrite' }] },
  });
  await untilReady(cluster, 'orders', /logs in/);
  assert.equal((await run(cluster, 'own', 'orders', ['put', 'orders/1', 'value'])).phase, 'Succeeded');
  assert.match(
    (await run(cluster, 'other', 'orders', ['put', 'bills/1', 'value'])).log,
    /lacks write permission on key/,
  );
  assert.match((await run(cluster, 'admin', 'orders', ['member', 'list'])).log, /not an administrator's/);
});

test('a RaftUser in another namespace uses its own password, and loses access when the namespace is disallowed', async (t) => {
  const cluster = await useNamespace(t);
  const app = await useNamespace(t);
  const rootPassword = { name: 'root-password', key: 'password' };
  await cluster.kubectl.apply(passwordSecret(rootPassword.name, 'root-secret'));
  await createCluster(cluster, {
    replicas: 1,
    authentication: 'Enabled',
    users: { rootPasswordSecretRef: rootPassword },
  });
  await app.kubectl.apply(passwordSecret('orders-password', 'app-secret'), {
    apiVersion: 'quorate.dev/v1',
    kind: 'RaftUser',
    metadata: { name: 'orders' },
    spec: {
      clusterName: cluster.name,
      clusterNamespace: cluster.kubectl.namespace,
      passwordSecretRef: { name: 'orders-password' },
      secretTemplate: { labels: { team: 'shop' } },
      permissions: [{ prefix: 'orders/', access: 'ReadWrite' }],
    },
  });
  await untilDenied(app, 'orders');
  assert.equal(await app.kubectl.get('secret', 'orders-quorate'), null);

  await changeSpec(cluster, { users: { allowedNamespaces: [{ name: app.kubectl.namespace, prefixes: ['orders/'] }] } });
  await untilReady(app, 'orders', /logs in/);
  assert.match(await loginOf(app, 'orders'), new RegExp(`^raftuser/orders@${app.kubectl.namespace}/\\d+:app-secret$`));
  assert.equal((await app.kubectl.get('secret', 'orders-quorate'))?.metadata.labels?.['team'], 'shop');
  assert.equal((await put(app, 'allowed', 'orders', 'orders/1', [])).phase, 'Succeeded');
  // The operator sets the root password before it reports a RaftUser as ready.
  const root = { name: 'QUORATE_USER', value: 'root:root-secret' };
  assert.equal((await put(cluster, 'root', null, 'any', [root])).phase, 'Succeeded');

  // The operator revokes the login before it reports the denial, even while the cluster is paused.
  await changeSpec(cluster, { paused: true, users: { allowedNamespaces: [] } });
  await untilDenied(app, 'orders');
  assert.match((await put(app, 'revoked', 'orders', 'orders/2', [])).log, /authentication failed/);
  await changeSpec(cluster, { paused: false });
});

function passwordSecret(name: string, password: string): object {
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData: { password } };
}

async function untilDenied({ kubectl }: RaftClusterUnderTest, user: string): Promise<void> {
  await eventually(
    `the namespace of the RaftUser ${user} to be denied`,
    60_000,
    async () => {
      const object = await kubectl.get('raftuser', user);
      return object !== null && conditionOf(object, 'Ready')?.reason === 'NamespaceNotAllowed';
    },
    () => kubectl.run(['get', 'raftusers', '-o', 'wide']),
  );
}

function untilReady({ kubectl }: RaftClusterUnderTest, user: string, message: RegExp): Promise<KubeJson> {
  return eventually(
    `the RaftUser ${user} to be ready`,
    60_000,
    async () => {
      const object = await kubectl.get('raftuser', user);
      const condition = object === null ? null : conditionOf(object, 'Ready');
      return condition?.status === 'True' && message.test(condition.message) ? object : null;
    },
    () => kubectl.run(['get', 'raftusers', '-o', 'wide']),
  );
}

/** Follows docs/guides/multi-tenancy.md, and returns the login. */
async function giveRootPassword({ kubectl, name }: RaftClusterUnderTest): Promise<string> {
  const login = 'root:of-the-traffic';
  const passwd = ['user', 'passwd', login, '--token-file', '/etc/quorate/admin/token', TIMEOUT];
  await kubectl.run(['exec', `${name}-0`, '-c', 'member', '--', 'quorate', ...passwd]);
  return login;
}

async function keysOf(cluster: RaftClusterUnderTest): Promise<readonly ApiKeyValue['key'][]> {
  const page = await readMember(cluster, `${cluster.name}-0`, '/v1/kv?prefix=');
  return (JSON.parse(page) as { items: ApiKeyValue[] }).items.map(({ key }) => key);
}

async function loginOf({ kubectl }: RaftClusterUnderTest, user: string): Promise<string> {
  const secret = await kubectl.get('secret', `${user}-quorate`);
  return Buffer.from(secret!.data.QUORATE_USER, 'base64').toString();
}

function put(
  cluster: RaftClusterUnderTest,
  pod: string,
  user: string | null,
  key: string,
  env: readonly Variable[],
): ReturnType<typeof run> {
  return run(cluster, pod, user, ['put', key, 'value'], env);
}

type Variable = { readonly name: string; readonly value: string };

/**
 * Runs a `quorate` command in a pod that has this RaftUser's Secret as environment variables and files. The given
 * variables override those from the Secret.
 */
async function run(
  { kubectl, environment, name: clusterName }: RaftClusterUnderTest,
  pod: string,
  user: string | null,
  command: readonly string[],
  env: readonly Variable[] = [],
): Promise<{ readonly phase: string; readonly log: string }> {
  const { image } = environment;
  const args = [...command, TIMEOUT];
  const secret = `${user}-quorate`;
  const endpoint = { name: 'QUORATE_ENDPOINTS', value: `http://${clusterName}:2379` };
  const manifest =
    user === null
      ? restrictedPod({ name: pod }, { image, args, env: [endpoint, ...env] }, {})
      : restrictedPod(
          { name: pod },
          {
            image,
            args,
            env,
            envFrom: [{ secretRef: { name: secret } }],
            volumeMounts: [{ name: 'login', mountPath: '/etc/quorate' }],
          },
          { volumes: [{ name: 'login', secret: { secretName: secret } }] },
        );
  await kubectl.apply(manifest);
  const phase = await eventually(`the pod ${pod} to end`, 120_000, async () => {
    const now: string | undefined = (await kubectl.get('pod', pod))?.status?.phase;
    return now === 'Succeeded' || now === 'Failed' ? now : null;
  });
  return { phase, log: await kubectl.run(['logs', pod]) };
}
