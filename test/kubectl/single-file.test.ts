import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { singleFile } from '../../tools/kubectl/build.ts';
import { bundle } from '../../tools/kubectl/bundle.ts';
import { krewManifest } from '../../tools/kubectl/krew-manifest.ts';
import { packagesIn } from '../../tools/package/bundled-packages.ts';
import { minimalEnvironment } from '../harness/minimal-environment.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';
import { startTrustedServer } from './trusted-server.ts';

const version = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')).version as string;

test('the single-file binary builds reproducibly and runs with nothing on PATH, not even Node', async (t) => {
  const directory = createTestDirectory(t);
  const made = await bundle();
  assert.equal((await bundle()).code, made.code);
  assert.ok(!made.code.includes(directory) && !made.code.includes(path.resolve('.')), 'it tells where it was built');
  assert.match(made.licenses, /^undici [\d.]+: MIT$/m);
  assert.match(made.licenses, /^@kubernetes\/client-node [\d.]+: Apache-2.0$/m);
  assert.equal(made.licenses.match(/^undici /gm)?.length, 1);
  const programs = ['one', 'two'].map((name) => {
    mkdirSync(path.join(directory, name));
    return singleFile(made, { builder: process.execPath, program: process.execPath }, path.join(directory, name));
  });
  const [first, second] = programs.map((program) => readFileSync(program));
  assert.ok(first!.equals(second!));
  const empty = { cwd: directory, env: minimalEnvironment({ PATH: '' }), encoding: 'utf8' } as const;
  assert.equal(execFileSync(programs[0]!, ['--version'], empty), `${version}\n`);
  assert.match(execFileSync(programs[0]!, ['plan', '--help'], empty), /kubectl quorate plan db --replicas=5/);

  await using server = await startTrustedServer();
  const status = promisify(execFile)(programs[0]!, ['status', `--kubeconfig=${server.kubeconfig}`], {
    env: minimalEnvironment({ ...server.env, PATH: '' }),
  });
  await assert.rejects(status, /no RaftCluster found in namespace default/);
});

test('package names are derived from the bundled files, including scoped and nested packages', () => {
  const files = [
    'kubectl/main.ts',
    'node_modules/@a/b/c.js',
    'node_modules/d/e.js',
    'node_modules/d/node_modules/f/g.js',
  ];
  assert.deepEqual(packagesIn(files), ['node_modules/@a/b', 'node_modules/d', 'node_modules/d/node_modules/f']);
});

test('krew finds each archive by OS and architecture', () => {
  const archive = { file: 'a.tar.gz', sha256: 'ab', os: 'linux', arch: 'arm64' } as const;
  const { spec } = parse(
    krewManifest('1.2.3', 'https://downloads', [archive, { ...archive, os: 'darwin', arch: null }]),
  );
  assert.equal(spec.version, 'v1.2.3');
  assert.deepEqual(spec.platforms, [
    {
      selector: { matchLabels: { os: 'linux', arch: 'arm64' } },
      uri: 'https://downloads/a.tar.gz',
      sha256: 'ab',
      bin: 'kubectl-quorate',
    },
    {
      selector: { matchLabels: { os: 'darwin' } },
      uri: 'https://downloads/a.tar.gz',
      sha256: 'ab',
      bin: 'kubectl-quorate',
    },
  ]);
});
