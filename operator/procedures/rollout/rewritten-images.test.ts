/** Tests upgrades in a namespace where an admission webhook redirects the images of pods to a mirror. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { podView } from '../../observe/pods/pod-view.ts';
import { clusterOf, ledInstances, podOf, settledOf, startMs } from '../../observe/testing/healthy.ts';
import type { Observed, PodView } from '../../observe/types.ts';
import { podTemplate } from '../../resources/pod-template.ts';
import { viewOf } from '../../view/cluster-view.ts';

/** The observed image fields of a pod that was requested with `image`. */
function mirrored(image: string): Partial<PodView> {
  const { metadata, spec } = podTemplate(clusterOf(), { image, snapshotUrl: null }, 'Voters');
  const containers = spec!.containers.map((container) => ({ ...container, image: `mirror/${image}` }));
  const view = podView({ metadata, spec: { containers } } as unknown as Stored<Pod>, 'NotKnown');
  return { image: view.image, rewrittenImage: view.rewrittenImage! };
}

/** A rollout that has stopped at db-2, because the mirror lacks the image. */
function stuck(last: Partial<PodView>, operatorImage: string): Observed {
  const old = { image: 'mirror/quorate:old', templateHash: 'old' };
  const pod = podOf(2, { isReady: false, phase: 'Pending', waitingReason: 'ErrImageNeverPull', ...last });
  const instances = ledInstances([0, { pod: podOf(0, old) }], [1, { pod: podOf(1, old) }], [2, { pod, report: null }]);
  return settledOf({}, { image: 'quorate:missing' }, { instances, operatorImage, nowMs: startMs + 60_000 });
}

function chosenImage(observed: Observed): string | undefined {
  const { action } = decide(viewOf(observed));
  return action?.kind === 'Record' ? action.status.image : undefined;
}

test('the next operator image heals the pod, also if that operator renders another template', () => {
  assert.equal(
    chosenImage(stuck({ ...mirrored('quorate:missing'), templateHash: 'before' }, 'quorate:next')),
    'quorate:next',
  );
});

test('the next operator image heals a pod from an earlier operator, which does not record the requested image', () => {
  assert.equal(chosenImage(stuck({ image: 'mirror/quorate:missing' }, 'quorate:next')), 'quorate:next');
});

test('the next operator image heals a cluster that has lost its quorum to the image', () => {
  const observed = stuck(mirrored('quorate:missing'), 'quorate:next');
  assert.equal(chosenImage({ ...observed, configuration: null }), 'quorate:next');
});

test('the plan names the image that cannot be pulled and the webhook, not spec.image', () => {
  assert.equal(
    decide(viewOf(stuck(mirrored('quorate:missing'), 'quorate:missing'))).plan.reason,
    'pod db-2 cannot pull image mirror/quorate:missing (rewritten from quorate:missing by an admission webhook): ErrImageNeverPull',
  );
});
