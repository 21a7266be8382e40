// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import fc from '../../test/fast-check.ts';
import { labels, podHost } from '../api/names.ts';
import type { Deployment, EndpointSlice, PodDisruptionBudget, Service, StatefulSet } from '../kube/kinds.ts';
import type { KubeObject } from '../kube/types.ts';
import { follower } from '../procedures/standby/objects/follower.ts';
import { grafanaDashboardKind } from '../resources/grafana-dashboard.ts';
import type { PodMonitor } from '../resources/pod-monitor.ts';
import { podTemplate } from '../resources/pod-template.ts';
import { anySpec, clusterOf, desired, nothingLive } from '../resources/testing/specs.ts';
import type { ChildObject, LiveSet } from '../resources/types.ts';
import { childObjects, prunedKinds } from './child-objects.ts';

function named<T extends KubeObject>(children: readonly ChildObject[], kind: string, name: string): T | null {
  const found = children.find(({ object }) => object.kind === kind && object.metadata?.name === name);
  return (found?.object as T | undefined) ?? null;
}

function summary(children: readonly ChildObject[]): string[] {
  return children.map(({ kind, object }) => `${kind.kind} ${object.metadata?.name}`);
}

test('the objects of a minimal cluster are listed in apply order', () => {
  assert.deepEqual(summary(childObjects(clusterOf(), desired, nothingLive)), [
    'Service db-peers',
    'Service db',
    'Service db-leader',
    'EndpointSlice db-leader-ipv4',
    'PodDisruptionBudget db',
    'PodMonitor db',
    'PrometheusRule db',
    'GrafanaDashboard db',
    'StatefulSet db',
  ]);
});

test('a hibernated cluster is not scraped, so that a pod that is stuck terminating raises no alert', () => {
  assert.equal(named(childObjects(clusterOf({ replicas: 0 }), desired, nothingLive), 'PodMonitor', 'db'), null);
});

test('the objects of a minimal cluster match the snapshot', (t) => {
  // Update the snapshot (node --test-update-snapshots) only for an intended change: a changed pod template restarts
  // every member of every cluster when the operator is upgraded.
  const objects = childObjects(clusterOf(), desired, nothingLive)
    .filter(({ kind }) => kind !== grafanaDashboardKind)
    .map(({ object }) => object);
  t.assert.snapshot(objects, {
    serializers: [(value) => stringify(value, { lineWidth: 0, aliasDuplicateObjects: false })],
  });
});

test('every optional object can be turned on and off', () => {
  const all = clusterOf({ readReplicas: 1, services: { readOnly: { enabled: true } } });
  const more = summary(childObjects(all, desired, nothingLive));
  assert.ok(more.includes('Service db-read') && more.includes('StatefulSet db-read'));
  const none = clusterOf({
    services: { leader: { enabled: false } },
    monitoring: { podMonitor: 'Disabled', prometheusRule: 'Disabled', dashboards: 'Disabled' },
  });
  assert.deepEqual(summary(childObjects(none, { ...desired, minAvailable: null }, nothingLive)), [
    'Service db-peers',
    'Service db',
    'StatefulSet db',
  ]);
  const withoutKinds = {
    ...nothingLive,
    hasPodMonitors: false,
    hasPrometheusRules: false,
    hasGrafanaDashboards: false,
  };
  assert.doesNotMatch(
    summary(childObjects(clusterOf(), desired, withoutKinds)).join(),
    /PodMonitor|PrometheusRule|GrafanaDashboard/,
  );
});

test('if the chart provides alerts, a cluster gets its own only when explicitly enabled', () => {
  const context = { ...nothingLive, chartInstallsAlerts: true };
  const alertsOf = (prometheusRule: 'Auto' | 'Enabled' | 'Disabled'): boolean =>
    summary(childObjects(clusterOf({ monitoring: { prometheusRule } }), desired, context)).includes(
      'PrometheusRule db',
    );
  assert.deepEqual([alertsOf('Auto'), alertsOf('Enabled'), alertsOf('Disabled')], [false, true, false]);
});

test('monitoring objects have the configured labels', () => {
  const labels = { release: 'kube-prometheus-stack' };
  const children = childObjects(clusterOf({ monitoring: { labels } }), desired, nothingLive);
  const labelled = children.filter(({ object }) => object.metadata?.labels?.['release'] === labels.release);
  assert.deepEqual(summary(labelled), ['PodMonitor db', 'PrometheusRule db', 'GrafanaDashboard db']);
});

test("with etcd's metrics, the voters get a job that etcd's alerts select", () => {
  const endpointsOf = (cluster: ReturnType<typeof clusterOf>) =>
    named<PodMonitor>(childObjects(cluster, desired, nothingLive), 'PodMonitor', 'db')?.spec.podMetricsEndpoints;
  const endpoint = { port: 'health', path: '/metrics' };
  assert.deepEqual(endpointsOf(clusterOf({})), [endpoint]);
  assert.deepEqual(endpointsOf(clusterOf({ monitoring: { etcdMetrics: 'Disabled' } })), [endpoint]);
  const cluster = clusterOf({ monitoring: { etcdMetrics: 'Basic' } });
  const relabeling = {
    action: 'replace',
    sourceLabels: ['__meta_kubernetes_pod_label_quorate_dev_set'],
    regex: 'voters',
    targetLabel: 'job',
    replacement: `${cluster.metadata.namespace}/db-etcd`,
  };
  assert.deepEqual(endpointsOf(cluster), [{ ...endpoint, relabelings: [relabeling] }]);
});

test('for any spec, each object has an owner, labels, a unique name and the right kind', async () => {
  await fc.assert(
    fc.property(anySpec, fc.boolean(), (spec, hasFormed) => {
      const cluster = { ...clusterOf({}, { hasFormed }), spec };
      const children = childObjects(cluster, desired, nothingLive);
      assert.equal(new Set(summary(children)).size, children.length);
      for (const { kind, object } of children) {
        assert.equal(object.kind, kind.kind);
        assert.equal(object.apiVersion, kind.apiVersion);
        assert.equal(object.metadata?.namespace, 'apps');
        assert.equal(object.metadata?.labels?.[labels.cluster], 'db');
        assert.equal(object.metadata?.ownerReferences?.[0]?.uid, cluster.metadata.uid);
        assert.deepEqual(JSON.parse(JSON.stringify(object)), object, 'it is plain JSON, with nothing undefined');
      }
    }),
  );
});

test('log archiving starts after the first backup, and members retain more log for it', () => {
  const backup = { destination: { volume: { claimName: 'backups' } }, schedule: '0 3 * * *', continuous: true };
  const lastProved = { name: 'first', revision: 1, takenAt: '', proof: 'Compared' } as const;
  const before = childObjects(clusterOf({ backup }), desired, nothingLive);
  assert.equal(named(before, 'Deployment', 'db-log-archiver'), null);
  const children = childObjects(clusterOf({ backup }, { backup: { lastProved } }), desired, nothingLive);
  const archiver = named<Deployment>(children, 'Deployment', 'db-log-archiver')!;
  const podLabels = archiver.spec!.template.metadata!.labels!;
  const { selector } = named<Service>(children, 'Service', 'db-peers')!.spec!;
  assert.ok(
    Object.entries(selector!).some(([label, value]) => podLabels[label] !== value),
    'clients are sent to it',
  );
  const { args, livenessProbe } = archiver.spec!.template.spec!.containers[0]!;
  assert.equal(livenessProbe?.httpGet?.path, '/readyz', 'it would go on with certificates that have expired');
  assert.deepEqual(args, ['backup', 'follow', '--to=/data/backups', '--health-port=8080']);
  const led = childObjects(clusterOf({ backup }, { backup: { lastProved }, leader: 'db-0' }), desired, nothingLive);
  assert.deepEqual(named(led, 'Deployment', 'db-log-archiver'), archiver, 'an election restarts it');
  const members = named<StatefulSet>(children, 'StatefulSet', 'db')!.spec!.template.spec!;
  const kept = members.containers[0]!.env!.find(({ name }) => name === 'QUORATE_LOG_ARCHIVE_SIZE');
  assert.equal(kept?.value, '107374182');
  assert.ok(!members.containers[0]!.args!.join().includes('log-archive'), 'members of older images start, too');
  assert.ok(!JSON.stringify(members).includes('claimName'), 'members never see where backups lie');
});

test('the archiver and the follower keep the proven image, but a restore pod gets the desired one', () => {
  const destination = { volume: { claimName: 'backups' } };
  const lastProved = { name: 'first', revision: 1, takenAt: '', proof: 'Compared' } as const;
  const clusters = [
    clusterOf({ backup: { destination, continuous: true } }, { backup: { lastProved } }),
    clusterOf({ bootstrap: { follow: { endpoints: ['http://etcd:2379'] } } }, { hasFormed: true }),
    clusterOf({ bootstrap: { restore: { archive: { destination } } } }),
  ];
  const imagesWith = (savedTemplate: LiveSet['savedTemplate']) => {
    const Voters = { replicas: 3, start: 0, claimSize: '1Gi', claimOwnerUid: 'u', savedTemplate };
    return clusters
      .flatMap((one) =>
        childObjects(one, { ...desired, image: 'new' }, { ...nothingLive, sets: { Voters, Readers: null } }),
      )
      .filter(({ kind }) => kind.kind === 'Deployment')
      .map(({ object }) => (object as Deployment).spec!.template.spec!.containers[0]!.image);
  };
  const proven = podTemplate(clusterOf(), { ...desired, image: 'proven' }, 'Voters');
  assert.deepEqual(imagesWith(proven), ['proven', 'proven', 'new']);
  assert.deepEqual(imagesWith(undefined), ['new', 'new', 'new']);
});

test('StatefulSets are never pruned', () => {
  assert.ok(!prunedKinds.some(({ kind }) => kind === 'StatefulSet'));
});

test('peers resolve each other before they are ready, under the names that the operator uses', () => {
  const service = named<Service>(childObjects(clusterOf(), desired, nothingLive), 'Service', 'db-peers');
  assert.equal(service?.spec?.publishNotReadyAddresses, true);
  assert.equal(service?.spec?.clusterIP, 'None');
  assert.equal(podHost('db-peers', 'apps', 'db-0'), `db-0.${service?.metadata?.name}.apps.svc`);
});

test('the leader Service routes only to the leader, and has no endpoint without one', () => {
  const children = childObjects(clusterOf(), desired, nothingLive);
  assert.equal(named<Service>(children, 'Service', 'db-leader')?.spec?.selector, undefined);
  const nobody = named<EndpointSlice>(children, 'EndpointSlice', 'db-leader-ipv4');
  assert.deepEqual(nobody?.endpoints, []);
  const leader = { podName: 'db-1', podUid: 'u1', ip: '10.0.0.7', nodeName: 'n2' };
  const led = named<EndpointSlice>(
    childObjects(clusterOf(), desired, { ...nothingLive, leader }),
    'EndpointSlice',
    'db-leader-ipv4',
  );
  assert.deepEqual(led?.endpoints?.[0]?.addresses, ['10.0.0.7']);
  assert.equal(led?.endpoints?.[0]?.targetRef?.name, 'db-1');
  assert.equal(led?.metadata?.labels?.['kubernetes.io/service-name'], 'db-leader');
  const six = childObjects(clusterOf(), desired, { ...nothingLive, leader: { ...leader, ip: 'fd00::7' } });
  assert.equal(named<EndpointSlice>(six, 'EndpointSlice', 'db-leader-ipv6')?.addressType, 'IPv6');
});

test('the disruption budget is an absolute number of voter pods', () => {
  for (const minAvailable of [2, 3, 5]) {
    const budget = named<PodDisruptionBudget>(
      childObjects(clusterOf(), { ...desired, minAvailable }, nothingLive),
      'PodDisruptionBudget',
      'db',
    );
    assert.equal(budget?.spec?.minAvailable, minAvailable);
    assert.equal(budget?.spec?.maxUnavailable, undefined);
    assert.deepEqual(budget?.spec?.selector?.matchLabels, { [labels.cluster]: 'db', [labels.role]: 'voter' });
  }
});

test('an existing StatefulSet keeps its size and claim templates', () => {
  const live = { replicas: 1, start: 2, claimSize: '500Mi', claimOwnerUid: 'former' };
  const children = childObjects(clusterOf({ storage: { size: '2Gi' } }), desired, {
    ...nothingLive,
    sets: { Voters: live, Readers: null },
  });
  const { spec } = named<StatefulSet>(children, 'StatefulSet', 'db')!;
  assert.equal(spec?.replicas, 1);
  assert.deepEqual(spec?.ordinals, { start: 2 });
  assert.equal(spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.['storage'], '500Mi');
});

test('the read replica StatefulSet is kept after scaling to zero', () => {
  const sets = { Voters: null, Readers: { replicas: 1, start: 0, claimSize: '1Gi', claimOwnerUid: 'u' } };
  assert.ok(summary(childObjects(clusterOf(), desired, { ...nothingLive, sets })).includes('StatefulSet db-read'));
});

test('only the operator restarts pods and deletes volumes', () => {
  const { spec } = named<StatefulSet>(childObjects(clusterOf(), desired, nothingLive), 'StatefulSet', 'db')!;
  assert.equal(spec?.updateStrategy?.type, 'OnDelete');
  assert.equal(spec?.podManagementPolicy, 'Parallel');
  assert.deepEqual(spec?.persistentVolumeClaimRetentionPolicy, { whenDeleted: 'Retain', whenScaled: 'Retain' });
});

test('a load balancer is restricted from the start', () => {
  const shared = {
    type: 'LoadBalancer' as const,
    loadBalancerClass: 'internal',
    loadBalancerSourceRanges: ['10.0.0.0/8'],
  };
  const children = childObjects(
    clusterOf({ services: { client: { ...shared, nodePort: 32_379 } } }),
    desired,
    nothingLive,
  );
  assert.partialDeepStrictEqual(named<Service>(children, 'Service', 'db')!.spec, {
    ...shared,
    ports: [{ nodePort: 32_379 }],
  });
});

test("the follower reads the source's root password from any key of a Secret", () => {
  const follow = {
    endpoints: ['http://etcd:2379'],
    rootPasswordSecretRef: { name: 'etcd', key: 'etcd-root-password' },
  };
  const name = 'quorate-source-root';
  assert.partialDeepStrictEqual(
    follower(clusterOf({ bootstrap: { follow } }, { hasFormed: true }), desired)!.spec!.template.spec,
    {
      containers: [
        {
          args: ['--source-user=root', '--source-password-file=/etc/quorate/source-root/password'],
          volumeMounts: [{ name, mountPath: '/etc/quorate/source-root' }],
        },
      ],
      volumes: [{ name, secret: { secretName: 'etcd', items: [{ key: 'etcd-root-password', path: 'password' }] } }],
    },
  );
});

test('every optional object is pruned once it is turned off', () => {
  const spec = { networkPolicy: { clientsFrom: [] }, bootstrap: { follow: { endpoints: ['http://etcd:2379'] } } };
  const children = childObjects(clusterOf(spec, { hasFormed: true }), desired, nothingLive);
  assert.deepEqual(summary(children.filter(({ kind }) => !prunedKinds.includes(kind))), ['StatefulSet db']);
});

test("a peer Service with the cluster's name also serves the clients", () => {
  const children = childObjects(clusterOf({ services: { peerServiceName: 'db' } }), desired, nothingLive);
  assert.deepEqual(
    summary(children).filter((name) => name.startsWith('Service')),
    ['Service db', 'Service db-leader'],
  );
  assert.equal(named<Service>(children, 'Service', 'db')?.spec?.clusterIP, 'None');
});

test('read replicas that the spec no longer has get their deleted StatefulSet back', () => {
  const withReaders = { ...desired, setReplicas: { Voters: 3, Readers: 1 } };
  assert.ok(summary(childObjects(clusterOf(), withReaders, nothingLive)).includes('StatefulSet db-read'));
  const withheld = childObjects(clusterOf(), { ...withReaders, withholdsSets: true }, nothingLive);
  assert.doesNotMatch(summary(withheld).join(), /StatefulSet/);
});
