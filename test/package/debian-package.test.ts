// @test {"needs": ["debian-12", "binutils"], "releaseOnly": true}

/** Inspects the Debian packages of both architectures. test/machines/ installs and runs one. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { writeDebianPackages } from '../../tools/deb/debian-package.ts';
import { linkedLibraries } from '../../tools/image/libraries.ts';
import { hostPlatform, platforms } from '../../tools/image/platforms.ts';
import { fetchProgramParts, type ProgramParts } from '../../tools/image/program-parts.ts';
import { runCommand } from '../../tools/run-command.ts';

const metadata = { version: '1.2.3-rc.1', createdAt: new Date('2026-01-02T03:04:05Z') };
const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-deb-test-'));
let parts: ProgramParts;
let files: readonly string[];

function build(name: string, from: ProgramParts): Promise<readonly string[]> {
  const out = path.join(directory, name);
  mkdirSync(out);
  return writeDebianPackages(out, path.join(out, 'work'), from, metadata, 'none');
}

const readField = (file: string, name: string): string => runCommand('dpkg-deb', ['--field', file, name]).trim();

before(async () => {
  parts = await fetchProgramParts(path.join(directory, 'parts'), platforms);
  files = await build('first', parts);
});
after(() => rmSync(directory, { recursive: true }));

test('a second build, with another umask, has the same bytes', async (t) => {
  const umask = process.umask(0o077);
  t.after(() => process.umask(umask));
  const [again] = await build('second', await fetchProgramParts(path.join(directory, 'again'), platforms.slice(0, 1)));
  runCommand('cmp', [files[0]!, again!]);
});

test('a prerelease sorts before its release', () => {
  runCommand('dpkg', ['--compare-versions', readField(files[0]!, 'Version'), 'lt', '1.2.3']);
});

for (const [index, platform] of platforms.entries()) {
  test(`the ${platform.debian} package has that architecture's binaries, and depends on their libraries`, () => {
    const file = files[index]!;
    assert.equal(path.basename(file), `quorate_${metadata.version}_${platform.debian}.deb`);
    assert.equal(readField(file, 'Architecture'), platform.debian);
    const tree = path.join(directory, platform.debian);
    runCommand('dpkg-deb', ['--extract', file, tree]);
    const found = runCommand('find', [tree, '-type', 'f', '(', '-name', 'node', '-o', '-name', '*.node', ')']);
    const binaries = found.trim().split('\n');
    assert.equal(binaries.length, 2);

    const depends = readField(file, 'Depends');
    const libraryPackages = depends.match(/\blib[^ ,]+/g)!.map((name) => `${name}:${hostPlatform().debian}`);
    const provided = runCommand('dpkg', ['--listfiles', ...libraryPackages]);
    const minimumGlibc = Number(/libc6 \(>= 2\.(\d+)\)/.exec(depends)?.[1]);
    for (const binary of binaries) {
      assert.ok(runCommand('readelf', ['--file-header', binary]).includes(platform.machine), binary);
      for (const library of linkedLibraries(binary).filter((name) => name !== path.basename(platform.loader)))
        assert.ok(provided.includes(`/${library}\n`), `no dependency provides ${library}`);
      const symbols = runCommand('readelf', ['--version-info', '--wide', binary]);
      for (const [name, minor] of symbols.matchAll(/GLIBC_2\.(\d+)/g)) assert.ok(Number(minor) <= minimumGlibc, name);
      // GCC 12 has 3.4.30.
      for (const [name, patch] of symbols.matchAll(/GLIBCXX_3\.4\.(\d+)/g)) assert.ok(Number(patch) <= 30, name);
    }
  });
}

test('the package owns no configuration or data, and no path that names its version', () => {
  const { version } = JSON.parse(readFileSync(path.join(parts.program, 'package.json'), 'utf8'));
  const rows = runCommand('dpkg-deb', ['--contents', files[0]!]).trim().split('\n');
  const paths = rows.map((row) => row.slice(row.indexOf(' ./') + 2));
  assert.deepEqual(
    paths.filter((one) => !one.endsWith('/') && !/^\/usr\/(?:lib|share)\//.test(one)),
    ['/etc/needrestart/conf.d/quorate.conf', '/usr/bin/quorate', '/usr/bin/quorate-etcd'],
  );
  assert.deepEqual(
    paths.filter((one) => /^\/(?:var|etc\/quorate)/.test(one) || one.includes(version) || one.includes('1.2.3')),
    [],
  );
});

test('the changelog is for this version, and every file that it or the copyright file names exists', () => {
  const tree = path.join(directory, 'documentation');
  runCommand('dpkg-deb', ['--extract', files[0]!, tree]);
  const read = (name: string): Buffer => readFileSync(path.join(tree, 'usr/share/doc/quorate', name));
  const changelog = gunzipSync(read('changelog.gz')).toString();
  assert.ok(changelog.startsWith(`quorate (${readField(files[0]!, 'Version')}) `), changelog);
  assert.ok(changelog.endsWith(` -- ${readField(files[0]!, 'Maintainer')}  Fri, 02 Jan 2026 03:04:05 +0000\n`));
  assert.match(gunzipSync(read('NEWS.gz')).toString(), /^# Changelog\n/);
  for (const [file] of `${changelog}${read('copyright').toString()}`.matchAll(/\/usr\/\S*\w/g)) {
    assert.ok(existsSync(path.join(file.includes('quorate') ? tree : '/', file)), file);
  }
});
