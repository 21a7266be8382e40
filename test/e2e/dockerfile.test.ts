// @test {"needs": ["kubernetes", "kubectl", "helm", "image-builder"], "releaseOnly": true}

/** The other tests run the release's image. This one covers the Dockerfile, which the tutorial builds. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { e2eSetting } from './environment.ts';
import { command, eventually } from './kubectl.ts';
import { useNamespace } from './raft-cluster.ts';
import { restrictedPod } from './restricted-pod.ts';

test("the Dockerfile's image stores a key", async (t) => {
  const image = 'localhost/quorate:test-dockerfile';
  await command(e2eSetting('BUILD_IMAGE'), [path.join(import.meta.dirname, '../..'), image]);
  const { kubectl } = await useNamespace(t);
  // A new namespace rejects pods until its ServiceAccount exists.
  await eventually('the pod to be accepted', 60_000, () =>
    kubectl.apply(restrictedPod({ name: 'member' }, { image, args: ['etcd'] }, {})),
  );
  const quorate = (...args: string[]): Promise<string> => kubectl.run(['exec', 'member', '--', 'quorate', ...args]);
  await eventually('a write to succeed', 120_000, () => quorate('put', 'greeting', 'hello'));
  assert.match(await quorate('get', 'greeting'), /hello/);
});
