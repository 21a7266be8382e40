import assert from 'node:assert/strict';
import { test } from 'node:test';
import { templateTestJob } from './template-test-job.ts';
import { clusterOf, desired } from './testing/specs.ts';

test("the test pod has the template's image, placement and Secrets, but no member labels, claims, affinity or sidecars", () => {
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
