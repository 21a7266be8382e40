import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRestartRequest } from '../api/restart-request.ts';
import { readSavedTemplate } from '../api/saved-template.ts';
import type { RaftClusterSpecInput } from '../api/types.ts';
import { podTemplate, templateHash } from './pod-template.ts';
import { lendTemplates, renderTemplates } from './proven-template.ts';
import { clusterOf, desired } from './testing/specs.ts';

const live = { replicas: 3, start: 0, claimSize: '1Gi', claimOwnerUid: 'uid' };
const render = (spec: RaftClusterSpecInput) => podTemplate(clusterOf(spec), desired, 'Voters');
const proven = { hash: templateHash(clusterOf(), desired, 'Voters'), format: 1 };

test('the saved template outlasts a newTemplate, and its unhashed parts follow the spec', () => {
  const unhashed = { authentication: 'Enabled', storage: { size: '2Gi' } } as const;
  for (const [before, after] of [
    [{}, unhashed],
    [unhashed, {}],
  ] as const) {
    const edit = { ...after, config: { logLevel: 'debug' } } as const;
    const [cluster, newTemplate] = [clusterOf(edit), render(edit)];
    const trial = renderTemplates(
      cluster,
      newTemplate,
      { ...live, template: render(before) },
      { proven, holdsProven: false },
    );
    assert.deepEqual(trial.template, newTemplate);
    const stored = { ...live, template: newTemplate, savedTemplate: readSavedTemplate(trial.annotations)?.template };
    const restored = renderTemplates(cluster, newTemplate, stored, { proven, holdsProven: true });
    assert.deepEqual(restored, { template: render(after), annotations: trial.annotations });
  }
});

test("Reloader's variable is kept as a restart request, and other additions are not", () => {
  const template = render({
    podTemplate: {
      env: [
        { name: 'STAKATER_TLS_SECRET', value: 'abc' },
        { name: 'OTHER', value: 'x' },
      ],
    },
  });
  const kept = renderTemplates(clusterOf(), render({}), { ...live, template }, undefined).template;
  assert.equal(readRestartRequest(kept), 'abc');
  assert.doesNotMatch(JSON.stringify(kept), /OTHER/);
});

test("a borrowed template equals the read replicas' own except for its hash, and is not saved", () => {
  const cluster = clusterOf({ config: { logLevel: 'debug' } });
  const borrowable = lendTemplates(cluster, { ...live, savedTemplate: render({}) });
  const choice = { proven, holdsProven: true, isBorrowed: true };
  const own = JSON.stringify(podTemplate(clusterOf(), desired, 'Readers'));
  assert.deepEqual(renderTemplates(cluster, podTemplate(cluster, desired, 'Readers'), null, choice, borrowable), {
    template: JSON.parse(own.replace(templateHash(clusterOf(), desired, 'Readers'), proven.hash)),
  });
});
