// @test {"suite": "core"}

/**
 * Backups of a simulated cluster. The operator is killed after each write in turn, and its successor knows only the
 * stored state. Each scheduled time must get exactly one backup.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, memberContainer } from '../../operator/api/names.ts';
import { BackupController } from '../../operator/backups/controller/backup-controller.ts';
import { deploymentKind, type Job, jobKind, podKind, statefulSetKind } from '../../operator/kube/kinds.ts';
import { raftClusterKind } from '../../operator/observe/cluster-kind.ts';
import { type RaftBackupObject, raftBackupKind } from '../../operator/observe/jobs/backup-runs.ts';
import { createOperatorMetrics } from '../../operator/telemetry/metrics.ts';
import { ObjectStore } from './simulation/object-store.ts';
import { type Fault, FaultInjector, SimApi } from './simulation/sim-api.ts';
import { StaleCache } from './simulation/stale-cache.ts';
import { KEY, NAME, NAMESPACE, StoredCluster } from './simulation/stored-cluster.ts';
import { auditWrites } from './simulation/write-audit.ts';

const START_MS = Date.parse('2026-03-10T12:00:30Z');
const MINUTE_MS = 60_000;

class World {
  nowMs = 0;
  readonly store = new ObjectStore(() => new Date(START_MS + this.nowMs).toISOString());
  readonly cluster = new StoredCluster(this.store);
  readonly events: string[] = [];
  /** The error message of subsequent Jobs; null makes them succeed with a report. */
  errorLine: string | null = null;
  /** Whether Kubernetes creates pods for Jobs. */
  makesPods = true;
  /** Kinds that the API server rejects. */
  readonly refusedKinds = new Set<string>();
  readonly leadership = { isLeader: true, validUntilMs: Number.POSITIVE_INFINITY };
  readonly #unsafeWrites: string[] = [];
  #gate: FaultInjector;
  #controller!: BackupController;
  #caches: readonly StaleCache<never>[] = [];

  constructor(fault: Fault = null) {
    this.store.create({
      apiVersion: raftClusterKind.apiVersion,
      kind: raftClusterKind.kind,
      metadata: { namespace: NAMESPACE, name: NAME },
      spec: { backup: { destination: { volume: { claimName: 'backups' } }, schedule: '0 * * * *', keep: 2 } },
      status: { hasFormed: true, image: 'quorate:1' },
    });
    this.#gate = this.#start(fault);
  }

  /** Runs reconciliations and Jobs until nothing changes. */
  async settle(): Promise<void> {
    for (let still = 0; still < 2;) {
      const before = JSON.stringify([...this.store.objects.values()]);
      for (const cache of this.#caches) cache.catchUp();
      await this.#controller.reconcile(KEY).catch(() => undefined);
      if (this.#gate.isDead) this.#gate = this.#start(null);
      this.#runJobs();
      still = JSON.stringify([...this.store.objects.values()]) === before ? still + 1 : 0;
    }
    assert.deepEqual(this.#unsafeWrites, []);
  }

  backups(): readonly RaftBackupObject[] {
    return this.store.list(raftBackupKind.kind) as unknown as readonly RaftBackupObject[];
  }

  #start(fault: Fault): FaultInjector {
    const gate = new FaultInjector(
      () => this.nowMs,
      () => undefined,
    );
    gate.fault = fault;
    const admission = {
      refusedKinds: this.refusedKinds,
      mutated: (_: string, written: Record<string, unknown>) => written,
      wrote: () => undefined,
    };
    const api = new SimApi(this.store, gate, admission, new Map(), () => ({ outcome: 'Absent' }));
    const clusters = new StaleCache(raftClusterKind, this.store, null);
    const runs = new StaleCache(raftBackupKind, this.store, null);
    const jobs = new StaleCache(jobKind, this.store, null);
    const statefulSets = new StaleCache(statefulSetKind, this.store, null);
    this.#caches = [clusters, runs, jobs, statefulSets] as unknown as readonly StaleCache<never>[];
    this.#controller = new BackupController({
      operatorName: 'quorate-system/quorate-operator',
      api: auditWrites(api, this.#unsafeWrites),
      clusters,
      backups: { runs, jobs },
      deployments: new StaleCache(deploymentKind, this.store, null),
      statefulSets,
      leadership: this.leadership,
      clock: {
        nowMs: () => this.nowMs,
        wallMs: () => START_MS + this.nowMs,
        soon: queueMicrotask,
        after: () => ({ cancel: () => undefined }),
      },
      log: { write: () => undefined, child: () => assert.fail(), flush: () => undefined },
      events: { record: (_, { reason, message }) => void this.events.push(`${reason}: ${message}`) },
      image: 'operator:1',
      metrics: createOperatorMetrics(),
      fetch: () => assert.fail(),
    });
    return gate;
  }

  /** Each Job creates a pod that finishes immediately. */
  #runJobs(): void {
    for (const job of this.store.list('Job')) {
      const { name } = job.metadata;
      if (job['status'] !== undefined || !this.makesPods) continue;
      const template = (job as unknown as { spec: { template: { metadata: object; spec: object } } }).spec.template;
      const taken = new Date(START_MS + this.nowMs).toISOString();
      const proof = { kind: 'compared' };
      const backup = { id: name, cluster_id: 'aa', revision: 5, taken_at: taken, stored_bytes: 1, proof };
      const oldest_taken_at = new Date(START_MS).toISOString();
      const message =
        this.errorLine === null ? JSON.stringify({ backup, oldest_taken_at }) : `quorate: ${this.errorLine}\n`;
      this.store.create({
        apiVersion: podKind.apiVersion,
        kind: podKind.kind,
        metadata: { ...template.metadata, namespace: NAMESPACE, name: `${name}-x` },
        spec: template.spec,
        status: { phase: 'Succeeded', containerStatuses: [{ name: 'command', state: { terminated: { message } } }] },
      });
      const type = this.errorLine === null ? 'Complete' : 'Failed';
      this.store.patch('Job', NAMESPACE, name, { status: { conditions: [{ type, status: 'True' }] } });
    }
  }
}

test('after a crash at any write, each scheduled time gets one backup and old objects are deleted', async () => {
  for (let atWrite = 1; atWrite <= 12; atWrite++) {
    const world = new World({ kind: 'Kill', atWrite });
    await world.settle();
    assert.deepEqual(
      world.backups().map(({ metadata }) => metadata?.name),
      ['c-20260310-1200'],
      `write ${atWrite}`,
    );
    assert.equal(world.cluster.status().backup?.lastProved?.revision, 5);
    // The operator is down for five hours.
    world.nowMs += 5 * 60 * MINUTE_MS;
    await world.settle();
    world.nowMs += 60 * MINUTE_MS;
    await world.settle();
    assert.deepEqual(
      world.backups().map(({ metadata }) => metadata?.name),
      ['c-20260310-1300', 'c-20260310-1800'],
      `write ${atWrite}`,
    );
    assert.equal(world.store.list('ServiceAccount').length, 1);
  }
});

test('a backup failure is reported on the RaftBackup, in an event and on the RaftCluster until a later backup succeeds', async () => {
  const world = new World();
  world.errorLine = 'the bucket does not exist';
  await world.settle();
  assert.equal(world.backups()[0]?.status?.conditions?.[0]?.message, 'The bucket does not exist.');
  assert.ok(world.events.includes('BackupFailed: Backup c-20260310-1200: The bucket does not exist.'));
  assert.equal(world.cluster.status().backup?.failure?.message, 'The bucket does not exist.');
  world.errorLine = null;
  world.nowMs += 60 * MINUTE_MS;
  await world.settle();
  assert.equal(world.cluster.status().backup?.failure, undefined);
});

test('the warning for a Job that cannot create its pod is reported on the RaftBackup and the RaftCluster', async () => {
  const world = new World();
  world.makesPods = false;
  await world.settle();
  const warn = (uid: string, note: string): void => {
    const metadata = { namespace: NAMESPACE, name: `of-${uid}` };
    const event = { type: 'Warning', regarding: { uid }, note };
    world.store.create({ apiVersion: 'events.k8s.io/v1', kind: 'Event', metadata, ...event });
  };
  warn('of something else', 'not about backups');
  warn(world.store.list('Job')[0]!.metadata.uid, 'pods "x" is forbidden: exceeded quota');
  world.nowMs += 2 * MINUTE_MS;
  await world.settle();
  const message = 'The backup pod cannot start: pods "x" is forbidden: exceeded quota.';
  assert.equal(world.backups()[0]?.status?.conditions?.[0]?.message, message);
  assert.equal(world.cluster.status().backup?.failure?.message, message);
});

test('an on-demand backup is owned by the cluster, and its deletion is left to the user', async () => {
  const world = new World();
  const { apiVersion, kind } = raftBackupKind;
  const metadata = { namespace: NAMESPACE, name: 'before-upgrade' };
  world.store.create({ apiVersion, kind, metadata, spec: { clusterName: NAME } });
  for (let hour = 0; hour < 4; hour++) {
    await world.settle();
    world.nowMs += 60 * MINUTE_MS;
  }
  const mine = world.backups().find((one) => one.metadata?.name === 'before-upgrade');
  assert.equal(mine?.status?.conditions?.[0]?.reason, 'Proved');
  assert.equal(mine?.metadata?.ownerReferences?.[0]?.name, NAME);
  const lastJob = world.store.list('Job').at(-1) as unknown as Job;
  const variables = lastJob.spec!.template.spec!.containers[0]!.env!;
  assert.equal(variables.find(({ name }) => name === 'QUORATE_PINNED_BACKUPS')?.value, mine?.status?.id);
});

test('a backup that was rejected at first and then lost its Job starts again', async () => {
  const world = new World();
  world.makesPods = false;
  world.refusedKinds.add('Job');
  await world.settle();
  assert.match(world.backups()[0]?.status?.conditions?.[0]?.message ?? '', /^The Job cannot be created/);
  world.nowMs += 10 * MINUTE_MS;
  world.refusedKinds.clear();
  await world.settle();
  const [job] = world.store.list('Job');
  world.nowMs += 6 * MINUTE_MS;
  world.store.delete('Job', NAMESPACE, job!.metadata.name);
  world.makesPods = true;
  await world.settle();
  assert.equal(world.backups()[0]?.status?.conditions?.[0]?.reason, 'Proved');
});

test('an unrelated Job with the name of a RaftBackup fails only that backup, with an actionable message', async () => {
  const world = new World();
  const { apiVersion, kind } = raftBackupKind;
  world.store.create({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { namespace: NAMESPACE, name: 'nightly' },
    status: {},
  });
  world.store.create({
    apiVersion,
    kind,
    metadata: { namespace: NAMESPACE, name: 'nightly' },
    spec: { clusterName: NAME },
  });
  await world.settle();
  const reported = world.backups().map(({ metadata, status }) => [metadata?.name, status?.conditions?.[0]?.reason]);
  assert.deepEqual(reported, [
    ['nightly', 'Failed'],
    ['c-20260310-1200', 'Proved'],
  ]);
  const message = world.backups()[0]?.status?.conditions?.[0]?.message;
  assert.match(message ?? '', /NameTaken: Job nightly exists but does not belong to this RaftBackup: delete it/);
});

test('RaftBackups that are restored without UID and status do not run again', async () => {
  const original = new World();
  const { apiVersion, kind } = raftBackupKind;
  const spec = { clusterName: NAME };
  original.store.create({ apiVersion, kind, metadata: { namespace: NAMESPACE, name: 'manual' }, spec });
  await original.settle();
  const restored = new World();
  restored.nowMs = 5 * MINUTE_MS;
  for (const { metadata } of original.backups().toReversed()) {
    const { name = '', annotations = {} } = metadata!;
    restored.store.create({ apiVersion, kind, metadata: { namespace: NAMESPACE, name, annotations }, spec });
  }
  await restored.settle();
  assert.deepEqual(
    restored.store.list('Job').map(({ metadata }) => metadata.name),
    [`${NAME}-20260310-1205`],
  );
  assert.deepEqual(
    restored.backups().map(({ status }) => status?.conditions?.[0]?.reason),
    ['Proved', 'Proved', 'Proved'],
  );
});

test('a Job that never starts is deleted when its backup fails', async () => {
  const world = new World();
  world.makesPods = false;
  await world.settle();
  assert.equal(world.store.list('Job').length, 1);
  world.nowMs += 16 * MINUTE_MS;
  await world.settle();
  assert.equal(world.backups()[0]?.status?.conditions?.[0]?.reason, 'Failed');
  assert.deepEqual(world.store.list('Job'), []);
});

test("a backup does not run for another cluster, and its Job belongs to it and uses the members' image", async () => {
  const world = new World();
  const { apiVersion, kind } = raftBackupKind;
  const metadata = { namespace: NAMESPACE, name: 'theirs' };
  const theirs = world.store.create({ apiVersion, kind, metadata, spec: { clusterName: 'other' } });
  await world.settle();
  assert.equal(world.store.get(kind, NAMESPACE, 'theirs'), theirs);
  assert.partialDeepStrictEqual(world.store.list('Job'), [
    {
      metadata: { ownerReferences: [{ kind, uid: world.backups()[1]?.metadata?.uid, controller: true }] },
      spec: { template: { spec: { containers: [{ image: 'quorate:1' }] } } },
    },
  ]);
});

test('a backup keeps the proven image until the members have proven the new one', async () => {
  const world = new World();
  const template = { spec: { containers: [{ name: memberContainer, image: 'quorate:proven' }] } };
  const saved = { [annotations.provenTemplate]: JSON.stringify({ hash: 'before', format: 9, template }) };
  const { apiVersion, kind } = statefulSetKind;
  world.store.create({
    apiVersion,
    kind,
    metadata: { namespace: NAMESPACE, name: NAME, annotations: saved },
    spec: {},
  });
  await world.settle();
  assert.partialDeepStrictEqual(world.store.list('Job'), [
    { spec: { template: { spec: { containers: [{ image: 'quorate:proven' }] } } } },
  ]);
});

test("an operator that does not lead, or whose lease has expired, or that is not the cluster's, writes nothing", async () => {
  for (const disqualify of [
    (world: World) => Object.assign(world.leadership, { isLeader: false }),
    (world: World) => Object.assign(world.leadership, { validUntilMs: 0 }),
    (world: World) => world.store.patch('RaftCluster', NAMESPACE, NAME, { status: { operator: { name: 'a/b' } } }),
  ]) {
    const world = new World();
    disqualify(world);
    const before = world.store.state;
    await world.settle();
    assert.equal(world.store.state, before);
  }
});

test('after a crash at any write, a new destination gets exactly one first backup', async () => {
  for (let atWrite = 1; atWrite <= 18; atWrite++) {
    const world = new World({ kind: 'Kill', atWrite });
    await world.settle();
    const destination = { volume: { claimName: 'other' } };
    world.store.patch('RaftCluster', NAMESPACE, NAME, { spec: { backup: { destination } } });
    await world.settle();
    const names = world.backups().map(({ metadata }) => metadata?.name);
    assert.deepEqual(names, ['c-20260310-1200', 'c-20260310-1200-2'], `write ${atWrite}`);
    assert.equal(world.cluster.status().backup?.lastProved?.name, names[1]);
  }
});
