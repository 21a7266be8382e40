import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readTestResult } from './template-test-result.ts';
import { secondsAgo, viewScene } from './testing/scene.ts';

test('the test Job awaits a node for ten minutes', () => {
  const otherwise = { kind: 'NoCapacity' } as const;
  const awaiting = { kind: 'AwaitsNode', otherwise } as const;
  const [view] = viewScene({ observed: { templateTest: awaiting } });
  assert.deepEqual(readTestResult(view, null), awaiting);
  assert.deepEqual(readTestResult(view, secondsAgo(599)), awaiting);
  assert.deepEqual(readTestResult(view, secondsAgo(600)), otherwise);
  assert.deepEqual(readTestResult(viewScene({ observed: { templateTest: { kind: 'Running' } } })[0], 0), {
    kind: 'Running',
  });
  assert.equal(readTestResult(viewScene()[0], 0), undefined);
});
