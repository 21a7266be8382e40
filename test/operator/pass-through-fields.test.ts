// @test {"suite": "core"}

/** The fields that the operator passes on to members, pods and Prometheus. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aboutSetting, settingNames, variableOf } from '../../node/config/settings.ts';
import { FREE_SETTINGS } from '../../operator/api/spec/config.ts';
import type { RaftClusterSpecInput } from '../../operator/api/types.ts';
import { podMonitor } from '../../operator/resources/pod-monitor.ts';
import { podTemplate } from '../../operator/resources/pod-template.ts';
import { clusterOf, desired } from '../../operator/resources/testing/specs.ts';

const renderPod = (spec: RaftClusterSpecInput) => podTemplate(clusterOf(spec), desired, 'Voters');

test('config.settings offers exactly the member settings that the operator does not own', () => {
  const { args = [], env = [] } = renderPod({
    authentication: 'Enabled',
    backup: { continuous: true, destination: { volume: { claimName: 'b' } } },
    config: { snapshotTransfer: 'Rows', maxTxnOperations: 1, autoCompactionRetentionRevisions: 1 },
    monitoring: { etcdMetrics: 'Basic' },
    tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required', adminCertificates: 'Root' } },
  }).spec!.containers[0]!;
  const isSet = (flag: string) =>
    args.some((arg) => arg.split('=')[0] === `--${flag}`) || env.some(({ name }) => name === variableOf(flag));
  // These name files that the operator does not mount.
  const files = ['termination-log', 'peer-tls-crl', 'client-tls-crl'];
  const free = settingNames
    .map(aboutSetting)
    .filter(({ flag, group }) => !isSet(flag) && group !== 'Bootstrap and joining' && !files.includes(flag));
  assert.deepEqual(free.map(({ flag }) => flag).sort(), FREE_SETTINGS);
});

test('settings become literal environment variables, and their order restarts no member', () => {
  const settings = { 'scrub-interval': '1h', 'auth-token': 'jwt,priv-key=/$(POD_NAME)' };
  const pod = renderPod({ config: { settings } });
  assert.deepEqual(pod.spec!.containers[0]!.env!.slice(-2), [
    { name: variableOf('auth-token'), value: 'jwt,priv-key=/$$(POD_NAME)' },
    { name: variableOf('scrub-interval'), value: '1h' },
  ]);
  assert.deepEqual(renderPod({ config: { settings: Object.fromEntries(Object.entries(settings).reverse()) } }), pod);
});

test('init containers, the scheduler and the runtime class reach the pod', () => {
  const initContainers = [{ name: 'wait', image: 'wait' }];
  const { spec } = renderPod({
    scheduling: { schedulerName: 'a' },
    podTemplate: { runtimeClassName: 'b', initContainers },
  });
  assert.deepEqual([spec?.schedulerName, spec?.runtimeClassName, spec?.initContainers], ['a', 'b', initContainers]);
});

test("the user's relabelings follow the operator's", () => {
  const [relabelings, metricRelabelings] = [[{ targetLabel: 'zone' }], [{ action: 'drop' }]];
  const cluster = clusterOf({
    monitoring: { etcdMetrics: 'Basic', scrapeIntervalSeconds: 10, relabelings, metricRelabelings },
  });
  const endpoint = podMonitor(cluster).spec.podMetricsEndpoints[0]!;
  assert.deepEqual(
    endpoint.relabelings?.map((relabeling) => relabeling['targetLabel']),
    ['job', 'zone'],
  );
  assert.deepEqual([endpoint.interval, endpoint.metricRelabelings], ['10s', metricRelabelings]);
});
