import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../../api/types.ts';
import { clusterOf, desired } from '../../../resources/testing/specs.ts';
import { templateTestJob } from './template-test-job.ts';

test("the test pod has the template's image, placement and Secrets, but no member labels, claims, pod affinity or sidecars", () => {
  const cluster = clusterOf({
    scheduling: { defaults: 'Required', priorityClassName: 'high', nodeSelector: { pool: 'a' } },
    podTemplate: {
      sidecars: [{ name: 'proxy' }],
      volumes: [{ name: 'shared', persistentVolumeClaim: { claimName: 'shared' } }],
      volumeMounts: [{ name: 'shared', mountPath: '/shared' }],
    },
  });
  const { template } = templateTestJob(cluster, desired, 'revision').spec!;
  assert.partialDeepStrictEqual(template.spec, {
    priorityClassName: 'high',
    nodeSelector: { pool: 'a' },
    containers: [{ image: desired.image }],
    volumes: [{ name: 'quorate-peer-tls' }],
  });
  assert.doesNotMatch(JSON.stringify(template), /quorate\.dev\/(cluster|set)|shared|"data"|affinity|proxy/);
});

const renderPod = (spec: RaftClusterSpecInput) => templateTestJob(clusterOf(spec), desired, 'r').spec!.template.spec!;

test("the test pod has the members' node affinity", () => {
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'pool', operator: 'Exists' }] }];
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } };
  assert.deepEqual(renderPod({ scheduling: { affinity } }).affinity, affinity);
});

test('a stand-in has exactly the security context and resources of its init container, and follows a copy of the member', () => {
  const checked = { securityContext: { runAsUser: 0 }, resources: { limits: { memory: '16Mi' } } };
  const initContainers = [
    { name: 'bare', image: 'wait' },
    { name: 'agent', image: 'agent', command: ['serve'], restartPolicy: 'Always', ...checked },
  ];
  const pod = renderPod({ podTemplate: { initContainers } });
  const { readinessProbe: _, ...member } = pod.containers[0]!;
  const program = { image: desired.image, imagePullPolicy: 'IfNotPresent', args: ['--version'] };
  assert.deepEqual(pod.initContainers, [
    { ...member, name: 'quorate-image-test' },
    { name: 'bare', ...program },
    { name: 'agent', ...program, ...checked },
  ]);
  assert.equal(renderPod({}).initContainers, undefined);
});

test('the test pod does not depend on the files that an init container writes', () => {
  const volumeMounts = ['written', 'secret'].map((name) => ({ name, mountPath: `/${name}` }));
  const { containers } = renderPod({
    podTemplate: {
      initContainers: [{ name: 'prepare', volumeMounts }],
      volumes: [
        { name: 'written', emptyDir: {} },
        { name: 'secret', secret: { secretName: 'ca' } },
      ],
      volumeMounts,
      env: [
        { name: 'LD_PRELOAD', value: '/written/agent.so' },
        { name: 'ZONE', valueFrom: { fileKeyRef: { volumeName: 'written', path: 'env', key: 'ZONE' } } },
        { name: 'NODE_EXTRA_CA_CERTS', value: '/secret/ca.crt' },
      ],
    },
  });
  assert.doesNotMatch(JSON.stringify(containers), /written/);
  assert.partialDeepStrictEqual(containers, [
    { volumeMounts: [{ name: 'secret' }], env: [{ value: '/secret/ca.crt' }] },
  ]);
});

test('the test pod does not refer to an omitted sidecar, or build a path from a label that only members have', () => {
  const resourceFieldRef = { containerName: 'proxy', resource: 'limits.memory' };
  const downwardAPI = { items: [{ path: 'memory', resourceFieldRef }] };
  const fieldRef = { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" };
  const pod = renderPod({
    podTemplate: {
      sidecars: [{ name: 'proxy' }],
      volumes: [
        { name: 'proxy-limits', downwardAPI },
        { name: 'proxy-projected', projected: { sources: [{ downwardAPI }] } },
        { name: 'keys', secret: { secretName: 'keys' } },
      ],
      volumeMounts: [
        { name: 'proxy-limits', mountPath: '/limits' },
        { name: 'proxy-projected', mountPath: '/projected' },
        { name: 'keys', mountPath: '/key', subPathExpr: '$(INDEX)' },
      ],
      env: [
        { name: 'MEMORY', valueFrom: { resourceFieldRef } },
        { name: 'INDEX', valueFrom: { fieldRef } },
      ],
    },
  });
  assert.doesNotMatch(JSON.stringify(pod), /proxy|subPathExpr/);
});

test('only a raised request adds the resources of sidecars, in containers that a policy accepts like the member', () => {
  const resources = { requests: { cpu: '2' } };
  const podTemplate = {
    sidecars: [{ name: 'istio-proxy', image: 'exempt', securityContext: { privileged: true }, resources }],
    initContainers: [{ name: 'once' }, { name: 'agent', restartPolicy: 'Always', resources }],
  };
  assert.equal(renderPod({ podTemplate }).containers.length, 1);
  const job = templateTestJob(clusterOf({ podTemplate }), { ...desired, nodeToRequest: {} }, 'r');
  const [member, ...others] = job.spec!.template.spec!.containers;
  assert.deepEqual(
    others,
    [0, 1].map((index) => ({ ...member, name: `quorate-sidecar-${index}`, resources })),
  );
});

test("the test pod needs a node that suits both the template and the voter's disk", () => {
  const selecting = (...terms: string[][]) => ({
    nodeSelectorTerms: terms.map((keys) => ({ matchExpressions: keys.map((key) => ({ key, operator: 'Exists' })) })),
  });
  const requiring = (...terms: string[][]) => ({
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: selecting(...terms) },
  });
  const nearDisk = { ...desired, nodeToRequest: { diskAffinity: selecting(['zone']) } };
  const render = (spec: RaftClusterSpecInput) => templateTestJob(clusterOf(spec), nearDisk, 'r').spec!.template.spec!;
  assert.deepEqual(render({}).affinity, requiring(['zone']));
  const scheduling = { affinity: requiring(['a'], ['b']) };
  assert.deepEqual(render({ scheduling }).affinity, requiring(['zone', 'a'], ['zone', 'b']));
});

test('the test pod keeps a volume that init containers only read, or do not mount', () => {
  const names = ['written', 'read', 'unused'];
  const initMounts = [
    { name: 'written', mountPath: '/written' },
    { name: 'read', mountPath: '/read', readOnly: true },
  ];
  const { containers } = renderPod({
    podTemplate: {
      initContainers: [{ name: 'prepare', volumeMounts: initMounts }],
      volumes: names.map((name) => ({ name, emptyDir: {} })),
      volumeMounts: names.map((name) => ({ name, mountPath: `/${name}` })),
    },
  });
  const mounted = containers[0]!.volumeMounts!.map(({ name }) => name);
  assert.deepEqual(
    names.filter((name) => mounted.includes(name)),
    ['read', 'unused'],
  );
});
