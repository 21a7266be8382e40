// @test {"suite": "packaging", "needs": ["debian-12"]}

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { runCommand } from '../run-command.ts';
import { defaultMirrors, unpackDebianPackages } from './debian-packages.ts';
import { packagesOf, readPins } from './pinned-packages.ts';
import { platforms } from './platforms.ts';

test('the same packages are pinned for every platform', () => {
  const [first, ...others] = platforms.map((one) => packagesOf(one, readPins()).map(({ name }) => name));
  for (const names of others) assert.deepEqual(names, first);
});

/** An empty mirror and an empty snapshot archive, both local directories, and a package to publish in them. */
function mockDebian(t: TestContext) {
  const directory = createTestDirectory(t);
  mkdirSync(`${directory}/hello/DEBIAN`, { recursive: true });
  writeFileSync(`${directory}/hello/DEBIAN/control`, 'Package: hello\nVersion: 1\nArchitecture: all\n');
  writeFileSync(`${directory}/hello/greeting`, 'hello');
  runCommand('dpkg-deb', ['--build', `${directory}/hello`]);
  const sha256 = hash('sha256', readFileSync(`${directory}/hello.deb`));
  const pinned = { name: 'hello', version: '1', architecture: 'all', path: 'pool/hello.deb', sha256 };
  const mirrors = defaultMirrors([`copy:${directory}/mirror`], `copy:${directory}/snapshots`);
  return {
    publish: (place: string, file = 'hello.deb'): void =>
      cpSync(`${directory}/${file}`, `${directory}/${place}/${pinned.path}`),
    unpack: (): string => {
      unpackDebianPackages([pinned], `${directory}/root`, mirrors);
      return readFileSync(`${directory}/root/greeting`, 'utf8');
    },
  };
}

const snapshotOf = (archive: string): string => `snapshots/archive/${archive}/${readPins().asOf}`;

for (const place of ['mirror', snapshotOf('debian'), snapshotOf('debian-security')]) {
  test(`a package that is only in ${place} is found`, (t) => {
    const { publish, unpack } = mockDebian(t);
    publish(place);
    assert.equal(unpack(), 'hello');
  });
}

test('a file from the snapshot archive must match the pinned checksum', (t) => {
  const { publish, unpack } = mockDebian(t);
  publish(snapshotOf('debian'), 'hello/greeting');
  assert.throws(unpack, /Hash Sum mismatch/);
});

test('the error for a missing package names the mirrors in order, and both remedies', (t) => {
  assert.throws(mockDebian(t).unpack, ({ message }: Error) => {
    assert.match(message, /^hello 1 \(all\) could not be downloaded from \S+\/mirror, \S+\/debian\/\d{8}T\d{6}Z, /);
    assert.match(message, /npm run pin-debian.*--debian-mirror URL/s);
    return true;
  });
});

test("without a mirror in apt, Debian's own comes before the snapshot archive", () => {
  const hosts = new Set(defaultMirrors([]).map((url) => new URL(url).host));
  assert.deepEqual([...hosts], ['deb.debian.org', 'snapshot.debian.org']);
});
