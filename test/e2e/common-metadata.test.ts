// @test {"releaseOnly": true}

/** Labels and annotations for all objects, under a policy that rejects claims without a label. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { eventually, type Kubectl } from './kubectl.ts';
import { changeSpec, isSettled, manifest, podsOf, readCluster, useNamespace, volumeClaim } from './raft-cluster.ts';

const KINDS = 'pods,persistentvolumeclaims,statefulsets,services,secrets';

test('the advice for refused claims works, and common metadata changes without a restart', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, name } = cluster;
  await requireClaimLabel(t, kubectl);
  await kubectl.apply(manifest(name, { replicas: 1, commonMetadata: { labels: { team: 'a' } } }));
  await eventually('advice about claim labels', 120_000, async () =>
    JSON.stringify((await readCluster(cluster)).status ?? {}).includes('set spec.storage.claimLabels'),
  );
  await changeSpec(cluster, { storage: { claimLabels: { billing: 'x' } } });
  await kubectl.deleteRecreated([`statefulset/${name}`], '--cascade=orphan');
  await isSettled(cluster);
  const [pod] = await podsOf(cluster);

  const untilNoneMatches = (selector: string) =>
    eventually(`no object with ${selector}`, 60_000, async () => {
      const found = await kubectl.run(['get', KINDS, '-l', `quorate.dev/cluster=${name},${selector}`, '-o', 'name']);
      return found.trim() === '';
    });
  await untilNoneMatches('team!=a');
  await changeSpec(cluster, { commonMetadata: { labels: { team: 'b' } } });
  await untilNoneMatches('team!=b');
  await changeSpec(cluster, { commonMetadata: null });
  await untilNoneMatches('team');
  await isSettled(cluster);
  assert.equal((await podsOf(cluster))[0]!.metadata.uid, pod!.metadata.uid);
});

async function requireClaimLabel(t: TestContext, kubectl: Kubectl): Promise<void> {
  const { namespace: name } = kubectl;
  const object = (kind: string, spec: object) => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata: { name },
    spec,
  });
  t.after(() => kubectl.run(['delete', 'validatingadmissionpolicy,validatingadmissionpolicybinding', name]));
  await kubectl.apply(
    object('ValidatingAdmissionPolicy', {
      matchConstraints: {
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
        resourceRules: [
          { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['persistentvolumeclaims'] },
        ],
      },
      validations: [
        {
          expression: 'has(object.metadata.labels) && has(object.metadata.labels.billing)',
          message: 'needs a billing label',
        },
      ],
    }),
    object('ValidatingAdmissionPolicyBinding', { policyName: name, validationActions: ['Deny'] }),
  );
  let attempt = 0;
  await eventually('the policy to take effect', 60_000, () =>
    kubectl.apply(volumeClaim(`probe-${attempt++}`)).then(
      () => false,
      (error: Error) => error.message.includes('needs a billing label'),
    ),
  );
}
