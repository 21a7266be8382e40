/** Checks the policies against a NetworkPolicy model, using the pods' real labels and a default-deny policy. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import type { SetName } from '../api/names.ts';
import type { RaftClusterSpecInput } from '../api/spec.ts';
import type { RaftCluster } from '../api/types.ts';
import { childObjects } from '../decide/child-objects.ts';
import type { Deployment, NetworkPolicy } from '../kube/kinds.ts';
import { restorer } from '../procedures/restore/objects/restorer.ts';
import { follower } from '../procedures/standby/objects/follower.ts';
import { backupJob } from './backup-job.ts';
import { drillJob } from './drill-job.ts';
import { logArchiver } from './log-archiver.ts';
import { type Caller, type Pod, passes } from './testing/network.ts';
import { clusterOf, desired, nothingLive } from './testing/specs.ts';

const [CLIENT, PEER, HEALTH, ARCHIVER] = [2379, 2380, 2381, 8080];

const everythingClosed: readonly NetworkPolicy[] = ['apps', 'quorate-system'].map((namespace) => ({
  metadata: { name: 'closed', namespace },
  spec: { podSelector: {}, policyTypes: ['Ingress'] },
}));

type Template = { readonly metadata?: { readonly labels?: Pod['labels'] } };
const podOf = ({ metadata }: Template, namespace = 'apps'): Pod => ({ namespace, labels: metadata!.labels! });

const backup = { destination: { volume: { claimName: 'backups' } }, schedule: '0 3 * * *', continuous: true };
const lastProved = { name: 'first', revision: 1, takenAt: '', proof: 'Compared' } as const;

function clusterWith(spec: RaftClusterSpecInput): RaftCluster {
  // A label that Kubernetes recommends, and that the operator's own pods have with another value.
  const podTemplate = { labels: { 'app.kubernetes.io/component': 'database' } };
  return clusterOf({ readReplicas: 1, podTemplate, backup, ...spec }, { backup: { lastProved } });
}

function policiesOf(
  cluster: RaftCluster,
  defaultAccess: readonly SetName[] = [],
  isolatingSelectors: readonly object[] = [],
): readonly NetworkPolicy[] {
  const children = childObjects(cluster, { ...desired, defaultAccess, isolatingSelectors }, nothingLive);
  return children.filter(({ kind }) => kind.kind === 'NetworkPolicy').map(({ object }) => object as NetworkPolicy);
}

function podsOf(cluster: RaftCluster): Readonly<Record<'member' | 'reader' | 'archiver' | 'backup' | 'drill', Pod>> {
  const templates = childObjects(cluster, desired, nothingLive).flatMap(({ kind, object }) =>
    kind.kind === 'StatefulSet' ? [(object as Deployment).spec!.template] : [],
  );
  const [member, reader] = templates.map((template) => podOf(template));
  const run = { name: 'run', uid: 'u' };
  const request = { name: 'drill', forMs: 1000, userSecretName: null };
  return {
    member: member!,
    reader: reader!,
    archiver: podOf(logArchiver(cluster, desired)!.spec!.template),
    backup: podOf(backupJob(cluster, cluster.spec.backup!, desired.image, run).spec!.template),
    drill: podOf(drillJob(cluster, desired.image, request).spec!.template),
  };
}

/** The operator's pod as it is installed. */
function operatorPod(): Pod {
  const manifests = parseAllDocuments(readFileSync(new URL('../../deploy/operator.yaml', import.meta.url), 'utf8'));
  const deployment = manifests.map((one) => one.toJS() as Deployment).find(({ kind }) => kind === 'Deployment')!;
  return podOf(deployment.spec!.template, deployment.metadata!.namespace);
}

/** The connections that a cluster needs, each as a description, a source, a destination and its ports. */
function ownTraffic(cluster: RaftCluster): readonly (readonly [string, Caller, Pod, readonly number[]])[] {
  const { member, reader, archiver, backup: job, drill } = podsOf(cluster);
  const operator = operatorPod();
  const prometheus: Pod = { namespace: 'monitoring', labels: { app: 'prometheus' } };
  const follow = { endpoints: ['http://source:2379'] };
  const following = podOf(follower(clusterOf({ bootstrap: { follow } }, { hasFormed: true }), desired)!.spec!.template);
  return [
    ['a standby receives the writes of its source', following, member, [CLIENT]],
    ['members call each other', member, member, [CLIENT, PEER]],
    ['read replicas call members', reader, member, [CLIENT, PEER]],
    ['members call read replicas', member, reader, [CLIENT, PEER]],
    ['the operator calls members', operator, member, [CLIENT, HEALTH]],
    ['the operator asks the pod that archives the log', operator, archiver, [ARCHIVER]],
    ['the pod that archives the log reads from members', archiver, member, [CLIENT]],
    ['backups are read from members', job, member, [CLIENT]],
    ['a drill writes to members', drill, member, [CLIENT]],
    ['Prometheus scrapes members', prometheus, member, [HEALTH]],
  ];
}

test("all of a cluster's own traffic is allowed under default deny", () => {
  const cluster = clusterWith({ networkPolicy: { clientsFrom: [] } });
  for (const [what, from, to, ports] of ownTraffic(cluster)) {
    for (const port of ports) {
      assert.ok(!passes(everythingClosed, from, to, port), `${what}: the model lets all pass`);
      assert.ok(passes([...everythingClosed, ...policiesOf(cluster)], from, to, port), `${what}: ${port} is closed`);
    }
  }
});

test('initial members can fetch a restored snapshot under default deny', () => {
  const archive = { destination: { volume: { claimName: 'backups' } } };
  const cluster = clusterWith({ networkPolicy: { clientsFrom: [] }, bootstrap: { restore: { archive } } });
  const policies = [...everythingClosed, ...policiesOf(cluster)];
  assert.ok(passes(policies, podsOf(clusterWith({})).member, podOf(restorer(cluster, desired)!.spec!.template), PEER));
});

test('other traffic is denied, even from pods with matching labels in another namespace', () => {
  const cluster = clusterWith({ networkPolicy: { clientsFrom: [] } });
  const policies = policiesOf(cluster);
  const { member, archiver, backup: job, drill } = podsOf(cluster);
  const elsewhere = [member, archiver, job, drill, operatorPod()].map(({ labels }) => ({ namespace: 'other', labels }));
  const beside = [
    { namespace: 'apps', labels: { app: 'web' } },
    { ...operatorPod(), namespace: 'apps' },
  ];
  for (const from of [...elsewhere, ...beside, '10.0.0.1']) {
    for (const port of [CLIENT, PEER]) assert.ok(!passes(policies, from, member, port), JSON.stringify([from, port]));
    assert.ok(!passes(policies, from, archiver, ARCHIVER), JSON.stringify(from));
  }
  for (const from of [operatorPod(), job, drill, archiver]) assert.ok(!passes(policies, from, member, PEER));
});

test('the clients in the spec can reach only the client port', () => {
  const web: Pod = { namespace: 'apps', labels: { app: 'web' } };
  const gateway: Pod = { namespace: 'ingress', labels: { app: 'traefik' } };
  const clientsFrom = [
    { podSelector: {} },
    { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'ingress' } } },
    { ipBlock: { cidr: '10.0.0.0/8', except: ['10.1.0.0/16'] } },
  ];
  const cluster = clusterWith({ networkPolicy: { clientsFrom } });
  const { member } = podsOf(cluster);
  const mayCall = (from: Caller, port: number): boolean => passes(policiesOf(cluster), from, member, port);
  for (const from of [web, gateway, '10.0.0.1']) {
    assert.deepEqual([mayCall(from, CLIENT), mayCall(from, PEER)], [true, false], JSON.stringify(from));
  }
  for (const from of [{ ...web, namespace: 'other' }, '10.1.0.1', '192.0.2.1']) assert.ok(!mayCall(from, CLIENT));
});

test("policies exist only on request, and the archiver's only while it runs", () => {
  const names = (cluster: RaftCluster): (string | undefined)[] =>
    policiesOf(cluster).map(({ metadata }) => metadata?.name);
  assert.deepEqual(names(clusterWith({})), []);
  assert.deepEqual(names(clusterWith({ networkPolicy: { clientsFrom: [] } })), ['db', 'db-log-archiver']);
  assert.deepEqual(names(clusterOf({ networkPolicy: { clientsFrom: [] } })), ['db']);
});

test("the default policy allows the cluster's own traffic, and every port within the namespace", () => {
  const cluster = clusterWith({});
  const policies = policiesOf(cluster, ['Voters', 'Readers']);
  const { member } = podsOf(cluster);
  const archive = { destination: { volume: { claimName: 'backups' } } };
  const restoring = podOf(restorer(clusterWith({ bootstrap: { restore: { archive } } }), desired)!.spec!.template);
  for (const [what, from, to, ports] of [
    ...ownTraffic(cluster),
    ['initial members fetch a snapshot', member, restoring, [PEER]],
    ['an application connects, also through a mesh', { namespace: 'apps', labels: {} }, member, [CLIENT, 4143, 15_008]],
    ['a probe comes from another node', '10.0.0.1', member, [HEALTH]],
  ] as const) {
    for (const port of ports) assert.ok(passes(policies, from, to, port), `${what}: ${port} is closed`);
  }
});

test("the default policy shows other namespaces only the health port and the sidecars' ports", () => {
  const declaring = (name: string, ...ports: object[]) => ({ name, image: name, ports });
  const podTemplate = {
    sidecars: [declaring('exporter', { containerPort: 9100 }, { containerPort: CLIENT }), { name: 'bare' }],
    initContainers: [
      { ...declaring('statsd', { containerPort: 8125, protocol: 'UDP' }), restartPolicy: 'Always' },
      declaring('once', { containerPort: 7000 }),
    ],
  };
  const cluster = clusterWith({ podTemplate });
  const policies = policiesOf(cluster, ['Voters', 'Readers']);
  const { member, reader } = podsOf(cluster);
  const outsiders = [member, operatorPod()].map(({ labels }) => ({ namespace: 'other', labels }));
  for (const from of [...outsiders, { namespace: 'quorate-system', labels: {} }, '10.0.0.1']) {
    for (const to of [member, reader]) {
      const open = [CLIENT, PEER, HEALTH, 7000, 8125, 9100].filter((port) => passes(policies, from, to, port));
      assert.deepEqual(open, [HEALTH, 9100], JSON.stringify(from));
      assert.ok(passes(policies, from, to, 8125, 'UDP'));
    }
  }
  const forVoters = policiesOf(cluster, ['Voters']);
  assert.deepEqual(
    [member, reader].map((to) => passes(forVoters, '10.0.0.1', to, CLIENT)),
    [false, true],
  );
});

test("beside a user's policies, the cluster's own traffic is allowed, and nothing changes for other pods", () => {
  const cluster = clusterWith({});
  const ours = policiesOf(cluster, [], [{}, {}]);
  assert.equal(ours.length, 1);
  const policies = [...everythingClosed, ...ours];
  const { member, archiver } = podsOf(cluster);
  const archive = { destination: { volume: { claimName: 'backups' } } };
  const restoring = podOf(restorer(clusterWith({ bootstrap: { restore: { archive } } }), desired)!.spec!.template);
  assert.ok(passes(policies, member, restoring, PEER));
  for (const [what, from, to, ports] of ownTraffic(cluster)) {
    const isOwn = !what.startsWith('Prometheus');
    for (const port of ports) assert.equal(passes(policies, from, to, port), isOwn, `${what}: ${port}`);
  }
  // A chart may give its application the cluster's instance label.
  const web: Pod = { namespace: 'apps', labels: { 'app.kubernetes.io/instance': 'db' } };
  for (const port of [CLIENT, PEER, HEALTH, ARCHIVER]) {
    for (const to of [member, archiver]) assert.ok(!passes(policies, web, to, port));
    assert.ok(!passes(policies, member, web, port));
  }
});
