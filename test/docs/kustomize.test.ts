// @test {"needs": ["kubectl"]}

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { root } from './console-lines.ts';

function findDeployment(manifest: string): unknown {
  return parseAllDocuments(manifest)
    .find((document) => document.get('kind') === 'Deployment')!
    .toJS();
}

test("the manual's kustomization changes the image of the operator and of the members", (t) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-kustomize-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const page = readFileSync(path.join(root, 'docs/kubernetes/operator.md'), 'utf8');
  const manifest = readFileSync(path.join(root, 'deploy/operator.yaml'), 'utf8');
  writeFileSync(path.join(directory, 'kustomization.yaml'), /With Kustomize.+?```yaml\n(.+?)```/s.exec(page)![1]!);
  writeFileSync(path.join(directory, 'operator.yaml'), manifest);

  const built = execFileSync('kubectl', ['kustomize', directory], { encoding: 'utf8' });
  const expected = manifest.replace(/(image: |--image=)quorate:.*/g, '$1REGISTRY/quorate:dev');
  assert.deepEqual(findDeployment(built), findDeployment(expected));
});
