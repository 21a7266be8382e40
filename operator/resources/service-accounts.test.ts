import assert from 'node:assert/strict';
import { test } from 'node:test';
import { follower } from '../procedures/standby/objects/follower.ts';
import { drillJob } from './drill-job.ts';
import { clusterOf } from './testing/specs.ts';

test("the follower and a drill without a restore run under the members' service account", () => {
  for (const serviceAccountName of ['members', undefined]) {
    const podTemplate = serviceAccountName === undefined ? {} : { serviceAccountName };
    const cluster = clusterOf(
      { podTemplate, bootstrap: { follow: { endpoints: ['http://etcd:2379'] } } },
      { hasFormed: true },
    );
    const drill = drillJob(cluster, 'quorate:1', { name: 'db-drill', forMs: 1000, userSecretName: null });
    assert.equal(drill.spec?.template.spec?.serviceAccountName, serviceAccountName);
    assert.equal(
      follower(cluster, { image: 'quorate:1' })?.spec?.template.spec?.serviceAccountName,
      serviceAccountName,
    );
  }
});
