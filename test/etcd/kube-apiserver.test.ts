// @test {"needs": ["kube-apiserver", "kubectl"], "releaseOnly": true}

/** Tests a Kubernetes API server backed by three real members whose leader is killed. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { endProcess } from '../harness/end-process.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

const OBJECTS = 1000;
/** One client writes each part. Members batch concurrent writes, which is cheaper. */
const PARTS = Array.from({ length: 8 }, (_, part) => part);
const TOKEN = 'administrator';

let directory: string;
let cluster: LocalCluster;
let server: ChildProcess;
let connection: readonly string[];

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-kube-'));
  cluster = await LocalCluster.form(3);
  const port = await freePorts(1);
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const key = join(directory, 'service-accounts.key');
  await writeFile(key, privateKey.export({ type: 'pkcs1', format: 'pem' }), { mode: 0o600 });
  const tokens = join(directory, 'tokens.csv');
  await writeFile(tokens, `${TOKEN},admin,admin,system:masters\n`, { mode: 0o600 });
  const flags = [
    `--etcd-servers=${cluster.members.map(({ url }) => url).join(',')}`,
    '--bind-address=127.0.0.1',
    '--advertise-address=192.0.2.1',
    `--secure-port=${port}`,
    `--cert-dir=${join(directory, 'certificates')}`,
    '--service-cluster-ip-range=10.96.0.0/16',
    '--service-account-issuer=https://kubernetes.default.svc',
    `--service-account-key-file=${key}`,
    `--service-account-signing-key-file=${key}`,
    `--token-auth-file=${tokens}`,
    '--authorization-mode=RBAC',
  ];
  server = spawn('kube-apiserver', flags, { stdio: 'ignore' });
  connection = [
    `--server=https://127.0.0.1:${port}`,
    '--insecure-skip-tls-verify',
    `--token=${TOKEN}`,
    '--kubeconfig=/dev/null',
  ];
  await until(
    'the API server',
    async () => {
      if (server.exitCode !== null) throw new Error(`kube-apiserver ended with ${server.exitCode}`);
      return kubectl('get', '--raw=/readyz').catch(() => null);
    },
    { timeoutMs: 180_000 },
  );
});

after(async () => {
  await endProcess(server);
  await cluster.remove();
  await rm(directory, { recursive: true, force: true });
});

async function kubectl(...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)('kubectl', [...connection, ...args], { maxBuffer: 64 << 20 });
  return stdout;
}

/**
 * Runs kubectl concurrently for each argument list. Kills the leader after `count` lines of output, and restarts it at
 * the end.
 *
 * @returns the arguments of the commands that failed
 */
async function strikeAfter(commands: readonly string[][], count: number): Promise<string[][]> {
  const leader = await cluster.leader();
  let lines = 0;
  const succeeds = async (args: readonly string[]): Promise<boolean> => {
    const child = spawn('kubectl', [...connection, ...args], { stdio: ['ignore', 'pipe', 'ignore'] });
    const closed = new Promise<number | null>((resolve) => child.once('close', resolve));
    for await (const _line of createInterface({ input: child.stdout })) {
      lines += 1;
      if (lines === count) await cluster.kill(leader);
    }
    return (await closed) === 0;
  };
  const successes = await Promise.all(commands.map(succeeds));
  assert.ok(lines >= count, 'the leader was killed on the way');
  cluster.restart(leader);
  await cluster.settled();
  return commands.filter((_, at) => !successes[at]);
}

/** Writes the objects of one part to a file, and returns its path. */
async function writeManifest(part: number): Promise<string> {
  const numbers = Array.from({ length: OBJECTS }, (_, n) => n).filter((n) => n % PARTS.length === part);
  const items = numbers.map((n) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `thing-${n}`, labels: { set: 'thousand', part: String(part) } },
    data: { n: String(n) },
  }));
  const file = join(directory, `things-${part}.json`);
  await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  return file;
}

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';

type Metadata = { readonly name: string; readonly resourceVersion: string };
type Change =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'; readonly object: { readonly metadata: Metadata } }
  | { readonly type: 'ERROR'; readonly object: { readonly code: number } };
type List = { readonly metadata: Metadata; readonly items: readonly { readonly metadata: Metadata }[] };

const GONE = 410;

async function listThings(): Promise<List> {
  return JSON.parse(await kubectl('get', '--raw', `${CONFIG_MAPS}?labelSelector=set%3Dthousand`)) as List;
}

/**
 * Watches like a real client. The API server ends the watch of a slow reader, and the client resumes from its last
 * event, so the store must have all later events. If the API server's own watch hit an election, it drops its history
 * and clients list again.
 */
async function watchThings(
  onChange: (change: Change) => void,
  onList: (names: ReadonlySet<string>) => void,
): Promise<{ abortStream(): void; stop(): void }> {
  let { resourceVersion } = (await listThings()).metadata;
  let isStopped = false;
  let isForgotten = false;
  let watching: ChildProcess;
  const watch = (): void => {
    const url = `${CONFIG_MAPS}?watch=true&labelSelector=set%3Dthousand&resourceVersion=${resourceVersion}`;
    const child = spawn('kubectl', [...connection, 'get', '--raw', url], { stdio: ['ignore', 'pipe', 'inherit'] });
    watching = child;
    let unfinished = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = (unfinished + text).split('\n');
      unfinished = lines.pop()!;
      for (const line of lines) {
        const change = JSON.parse(line) as Change;
        if (change.type === 'ERROR' && change.object.code === GONE) {
          isForgotten = true;
          continue;
        }
        onChange(change);
        if (change.type !== 'ERROR') resourceVersion = change.object.metadata.resourceVersion;
      }
    });
    child.once('close', (code) => void goOn(code));
  };
  const goOn = async (code: number | null): Promise<void> => {
    // An error may also arrive instead of the first event.
    if ((isForgotten || code === 1) && !isStopped) {
      const { metadata, items } = await listThings();
      isForgotten = false;
      resourceVersion = metadata.resourceVersion;
      onList(new Set(items.map((item) => item.metadata.name)));
    }
    if (!isStopped) watch();
  };
  watch();
  const abortStream = (): void => void watching.kill('SIGKILL');
  return {
    abortStream,
    stop: () => {
      isStopped = true;
      abortStream();
    },
  };
}

test('a thousand objects are created, watched and deleted while the leader is killed twice', async () => {
  const created = new Map<string, number>();
  const deleted = new Map<string, number>();
  const unexpected: string[] = [];
  const watch = await watchThings(
    (change) => {
      const seen = change.type === 'ADDED' ? created : deleted;
      if (change.type !== 'ADDED' && change.type !== 'DELETED') unexpected.push(JSON.stringify(change));
      else seen.set(change.object.metadata.name, (seen.get(change.object.metadata.name) ?? 0) + 1);
      if (change.type === 'ADDED' && created.size === OBJECTS / 2) watch.abortStream();
    },
    (names) => {
      for (const name of names) if (!created.has(name)) created.set(name, 1);
      for (const name of created.keys()) if (!names.has(name) && !deleted.has(name)) deleted.set(name, 1);
    },
  );
  const isNotifiedOf = async (seen: ReadonlyMap<string, number>): Promise<true | null> => {
    assert.deepEqual(unexpected, [], 'nobody changed them, and no change was missed');
    return seen.size === OBJECTS ? true : null;
  };
  try {
    const files = await Promise.all(PARTS.map(writeManifest));
    // Otherwise kubectl fetches the OpenAPI schema and parses it again for each existing object. That takes 100 ms each
    // time and does not exercise the store.
    const creations = files.map((file) => ['apply', '--validate=false', '--openapi-patch=false', '-f', file]);
    // A request fails if its response was lost with the leader. Retry it, as a user would.
    for (const failed of await strikeAfter(creations, OBJECTS / 4)) await kubectl(...failed);
    await until('all creations in the watch', () => isNotifiedOf(created));

    const listed = (await kubectl('get', 'configmaps', '-l', 'set=thousand', '-o', 'name', '--chunk-size=100')).trim();
    assert.equal(new Set(listed.split('\n')).size, OBJECTS);

    const deletions = PARTS.map((part) => ['delete', 'configmaps', '-l', `part=${part}`, '--wait=false']);
    await strikeAfter(deletions, OBJECTS / 4);
    await kubectl('delete', 'configmaps', '-l', 'set=thousand', '--ignore-not-found');
    assert.equal(await kubectl('get', 'configmaps', '-l', 'set=thousand', '-o', 'name'), '');
    await until('all deletions in the watch', () => isNotifiedOf(deleted));
    assert.ok(
      [...created.values()].every((times) => times === 1),
      'no creation was told twice',
    );
    assert.ok(
      [...deleted.values()].every((times) => times === 1),
      'no deletion was told twice',
    );
  } finally {
    watch.stop();
  }
});
