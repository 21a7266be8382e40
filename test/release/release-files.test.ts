/** Tests the release files other than the image with the third-party tools that users would run. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Spec, Validation } from '@cyclonedx/cyclonedx-library';
import { parseAllDocuments } from 'yaml';
import type { ImageMetadata } from '../../tools/image/oci-layout.ts';
import { signChecksums, writeChecksums } from '../../tools/release/checksums.ts';
import { writeReleaseFiles } from '../../tools/release/release-files.ts';
import { runCommand } from '../../tools/run-command.ts';

const facts: ImageMetadata = {
  repository: 'registry.example/team/quorate',
  version: JSON.parse(readFileSync(path.join(import.meta.dirname, '../../package.json'), 'utf8')).version,
  revision: '0123456789abcdef0123456789abcdef01234567',
  createdAt: new Date('2026-01-02T03:04:05Z'),
};
const reference = `${facts.repository}:${facts.version}`;
const image = { digest: `sha256:${'ab'.repeat(32)}`, nodeVersion: '26.1.2' } as const;
const etcdImage = { digest: `sha256:${'cd'.repeat(32)}`, goModules: [{ name: 'go.etcd.io/bbolt', version: 'v1.5.0' }] };

const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-release-test-'));
const release = path.join(directory, 'release');
const again = path.join(directory, 'again');

describe('a release', () => {
  before(async () => {
    const modules = path.join(directory, 'node_modules');
    mkdirSync(modules);
    const packages = {
      'node_modules/a/node_modules/tslib': { version: '1.14.1', license: '0BSD' },
      'node_modules/b/node_modules/tslib': { version: '1.14.1', license: '0BSD' },
    };
    writeFileSync(path.join(modules, '.package-lock.json'), JSON.stringify({ packages }));
    const bundled = {
      'node_modules/@kubernetes/client-node': { version: '2.0.1', license: 'Apache-2.0', integrity: 'sha512-q80=' },
    };
    writeFileSync(path.join(directory, 'bundled-packages.json'), JSON.stringify({ packages: bundled }));
    const content = { ...image, modules, program: directory };
    for (const made of [release, again]) {
      mkdirSync(made);
      await writeReleaseFiles(made, path.join(directory, `work-${path.basename(made)}`), content, etcdImage, facts);
    }
    writeChecksums(release);
  });
  after(() => rmSync(directory, { recursive: true }));

  test('builds reproducibly', () => {
    const names = readdirSync(again);
    assert.deepEqual([...names, 'SHA256SUMS'].sort(), readdirSync(release).sort());
    for (const name of names) {
      assert.ok(readFileSync(path.join(release, name)).equals(readFileSync(path.join(again, name))), name);
    }
  });

  test('names the same image in the chart, the manifest and the SBOM', () => {
    assert.equal(read('images.txt'), `${reference}\n${reference}-etcd\n`);
    const archive = path.join(release, `quorate-chart-${facts.version}.tgz`);
    const chart = runCommand('helm', ['template', archive, '--kube-version', '1.33.0']);
    for (const manifest of [chart, read('operator.yaml')]) {
      const deployment = objectsOf(manifest).find(({ kind }) => kind === 'Deployment');
      const [container] = deployment.spec.template.spec.containers;
      assert.equal(container.image, reference);
      assert.ok(container.args.includes(`--image=${reference}`));
    }
  });

  test("keeps the CRDs out of the operator's manifest, so that deleting it deletes no RaftCluster", () => {
    assert.deepEqual(
      objectsOf(read('crds.yaml')).map(({ metadata }) => metadata.name),
      ['raftclusters.quorate.dev', 'raftbackups.quorate.dev', 'raftusers.quorate.dev'],
    );
    const kinds = objectsOf(read('operator.yaml')).map(({ kind }) => kind);
    assert.equal(kinds[0], 'Namespace');
    assert.ok(!kinds.includes('CustomResourceDefinition'));
    for (const kind of ['ServiceAccount', 'ClusterRole', 'Deployment']) assert.ok(kinds.includes(kind), kind);
  });

  test('has a valid SBOM that lists each third-party component once', async () => {
    const text = read('sbom.cdx.json');
    assert.equal(await new Validation.JsonStrictValidator(Spec.Version.v1dot6).validate(text), null);
    const purls: string[] = JSON.parse(text).components.map(({ purl }: { purl: string }) => purl);
    assert.deepEqual(
      purls.filter((purl) => !purl.startsWith('pkg:deb/')),
      ['pkg:generic/node@26.1.2', 'pkg:npm/%40kubernetes/client-node@2.0.1', 'pkg:npm/tslib@1.14.1'],
    );
    for (const arch of ['amd64', 'arm64']) {
      assert.equal(purls.filter((purl) => purl.startsWith('pkg:deb/debian/libc6@') && purl.includes(arch)).length, 1);
    }
  });

  test("lists the shell and the Go modules only in the etcd-compatible image's SBOM", async () => {
    const text = read('sbom-etcd.cdx.json');
    assert.equal(await new Validation.JsonStrictValidator(Spec.Version.v1dot6).validate(text), null);
    for (const part of ['pkg:deb/debian/busybox@', 'pkg:golang/go.etcd.io/bbolt@v1.5.0', 'cd'.repeat(32)]) {
      assert.ok(text.includes(part), part);
      assert.ok(!read('sbom.cdx.json').includes(part), part);
    }
  });

  test('has release notes that list the changes and say whether members restart', () => {
    assert.match(read('release-notes.md'), /\*\*Yes\*\*, when the operator is upgraded from \d+\.\d+\.\d+/);
    assert.match(read('release-notes.md'), /^- \*\*/m);
  });

  test('is verified with sha256sum and ssh-keygen', () => {
    runCommand('sha256sum', ['--check', '--strict', 'SHA256SUMS'], { cwd: release });
    const key = path.join(directory, 'key');
    runCommand('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
    signChecksums(release, key);
    const signers = path.join(directory, 'signers');
    writeFileSync(signers, `releases@quorate ${readFileSync(`${key}.pub`, 'utf8')}`);
    const signature = path.join(release, 'SHA256SUMS.sig');
    const verify = ['-Y', 'verify', '-f', signers, '-I', 'releases@quorate', '-n', 'file', '-s', signature];
    runCommand('ssh-keygen', verify, { input: read('SHA256SUMS') });
    assert.throws(() => runCommand('ssh-keygen', verify, { input: `${read('SHA256SUMS')}x` }), /Could not verify/);
  });
});

function read(name: string): string {
  return readFileSync(path.join(release, name), 'utf8');
}

// biome-ignore lint/suspicious/noExplicitAny: whatever the kind has
function objectsOf(manifest: string): any[] {
  return parseAllDocuments(manifest)
    .map((document) => document.toJS())
    .filter((object) => object !== null);
}
