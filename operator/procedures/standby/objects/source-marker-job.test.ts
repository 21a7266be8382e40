import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../../api/types.ts';
import { clusterOf, desired } from '../../../resources/testing/specs.ts';
import { sourceMarkerJob } from './source-marker-job.ts';

test('the Job finishes a switchover without starting another, and needs the source in the spec', () => {
  const follow = { clusterID: '00000000000000ff', state: 'TakenOver', markSourceBy: '2026-01-02T03:19:05Z' } as const;
  const render = (spec: RaftClusterSpecInput) => sourceMarkerJob(clusterOf(spec, { hasFormed: true, follow }), desired);
  const pod = render({ bootstrap: { follow: { endpoints: ['http://old:2379'], mode: 'Switch' } } })!.spec!.template
    .spec!;
  assert.deepEqual(pod.containers[0]!.args, ['follow', 'http://old:2379', '--finish-switchover']);
  assert.equal(pod.restartPolicy, 'OnFailure');
  assert.equal(render({}), null);
});
