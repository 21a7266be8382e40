// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { readFile, symlink } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { eventually } from './kubectl.ts';
import { manifest, useNamespace } from './raft-cluster.ts';
import { runShell } from './shell.ts';

test("a namespace administrator installs the operator with the manual's commands", async (t) => {
  const { kubectl, environment } = await useNamespace(t);
  const page = await readFile('docs/kubernetes/operator.md', 'utf8');
  const section = page.split('### Install as a namespace administrator')[1]!.replaceAll(' --namespace shop', '');
  const [render, grant, install] = [...section.matchAll(/```sh\n([^`]+)```/g)].map((block) => block[1]!.trim());
  await using directory = await temporaryDirectory();
  await symlink(path.resolve('charts'), path.join(directory.path, 'charts'));
  const run = (script: string) => runShell(kubectl, `cd "$DIRECTORY"\n${script}`, { DIRECTORY: directory.path });
  await run(`${render}\n${grant}`);
  // This comes before the admin role, to which the suite's cluster-wide operator adds the same permission.
  const create = ['create', '--as=alice', '--as-group=shop-admins', '--dry-run=server', '--filename=-'];
  assert.match(await kubectl.run(create, JSON.stringify(manifest('db', {}))), /created/);

  await kubectl.run(['create', 'rolebinding', 'admin', '--clusterrole=admin', '--group=shop-admins']);
  const [, repository, tag] = /^(.*):(.*)$/.exec(environment.image)!;
  await run(
    `${install} --kube-as-user alice --kube-as-group shop-admins --wait --set-string image.repository=${repository},image.tag=${tag}`,
  );
  await eventually('the operator to lead', 120_000, async () => (await kubectl.list('leases'))[0]?.spec.holderIdentity);
});
