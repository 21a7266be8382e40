// @test {"releaseOnly": true}

/**
 * Tests the image as container runtimes and third-party tools see it. It is built once for this file, from its real
 * inputs.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { memberNodeFlags } from '../../cli/memory-flags.ts';
import { shellFiles } from '../../tools/image/etcd/shell-files.ts';
import { defaultVariant, type ImageParts, writeImage } from '../../tools/image/image.ts';
import { fetchImageParts } from '../../tools/image/image-parts.ts';
import { linkedLibraries } from '../../tools/image/libraries.ts';
import type { ImageMetadata } from '../../tools/image/oci-layout.ts';
import { packagesOf, readPins } from '../../tools/image/pinned-packages.ts';
import { platforms } from '../../tools/image/platforms.ts';
import { runCommand } from '../../tools/run-command.ts';
import { indexOf, unpackImage } from './unpack-image.ts';

const facts: ImageMetadata = {
  repository: 'registry.example/team/quorate',
  version: '1.2.3',
  revision: '0123456789abcdef0123456789abcdef01234567',
  createdAt: new Date('2026-01-02T03:04:05Z'),
};

const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-image-test-'));
const layout = path.join(directory, 'layout');
let parts: ImageParts;

describe('the image', () => {
  before(async () => {
    parts = await fetchImageParts(path.join(directory, 'parts'), []);
    await make(parts, layout);
    for (const platform of platforms) unpackImage(layout, platform, path.join(directory, platform.npm));
  });
  after(() => rmSync(directory, { recursive: true }));

  test('builds reproducibly', async () => {
    // Rebuilding one platform is sufficient, and takes half the time.
    const again = path.join(directory, 'again');
    await make({ ...parts, platforms: parts.platforms.slice(0, 1) }, again);
    const blobs = readdirSync(path.join(again, 'blobs/sha256'));
    const before = readdirSync(path.join(layout, 'blobs/sha256'));
    const [index, ...more] = blobs.filter((name) => !before.includes(name));
    assert.deepEqual(more, []);
    assert.equal(indexOf(again).digest, `sha256:${index}`);
  });

  for (const platform of platforms) {
    test(`for ${platform.npm} contains only that platform's binaries, and every library that they need`, () => {
      const root = path.join(directory, platform.npm);
      const programs = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) => isProgram(root, file));
      const binding = `app/node_modules/rocksdb-native/prebuilds/linux-${platform.npm}/rocksdb-native.node`;
      for (const name of ['usr/local/bin/node', 'usr/local/bin/tini', platform.loader, binding]) {
        assert.ok(programs.includes(name), name);
      }
      const files = programs.map((file) => path.join(root, file));
      const headers = runCommand('readelf', ['--file-header', ...files], { env: { LC_ALL: 'C' } });
      const machines = [...headers.matchAll(/Machine: +(.+)/g)].map(([, machine]) => machine);
      assert.deepEqual(
        machines,
        files.map(() => platform.machine),
      );
      for (const name of new Set(files.flatMap(linkedLibraries))) {
        // The loader's default search directories.
        const directories = [`lib/${platform.triplet}`, 'lib', 'lib64'];
        assert.ok(
          directories.some((one) => existsSync(path.join(root, one, name))),
          name,
        );
      }
    });

    test(`for ${platform.npm} tells scanners its distribution and its packages, with BusyBox only in the shell's layer`, () => {
      const root = path.join(directory, platform.npm);
      const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');
      assert.match(read('etc/os-release'), /^VERSION_ID="12"$.*^ID=debian$/ms);
      assert.match(read('etc/debian_version'), /^12\./);
      const records = 'var/lib/dpkg/status.d';
      const recorded = readdirSync(path.join(root, records)).map((name) =>
        ['Package', 'Version', 'Architecture'].map(
          (field) => RegExp(`^${field}: (.+)`, 'm').exec(read(`${records}/${name}`))?.[1],
        ),
      );
      const pinned = packagesOf(platform, readPins()).filter(({ name }) => name !== 'busybox');
      assert.deepEqual(
        new Set(recorded),
        new Set(pinned.map(({ name, version, architecture }) => [name, version, architecture])),
      );
      // Debian's advisories name the source package.
      assert.match(read(`${records}/libc6`), /^Source: glibc$.*^Status: install ok installed$/ms);
      const { debian } = parts.platforms.find((own) => own.platform === platform)!;
      const shellRecords = shellFiles(platform, debian)
        .map((file) => file.path)
        .filter((file) => file.startsWith(records));
      assert.deepEqual(shellRecords, [`${records}/busybox`]);
    });
  }

  test('runs Quorate and RocksDB with only its own files', () => {
    const { npm, loader, triplet } = platforms.find((one) => one.npm === process.arch)!;
    const root = path.join(directory, npm);
    const run = (...args: readonly string[]): string => {
      const loaded = [
        '--inhibit-cache',
        '--argv0',
        'etcd',
        '--library-path',
        `${root}/lib/${triplet}`,
        `${root}/usr/local/bin/node`,
      ];
      const options = { cwd: path.join(root, 'app'), encoding: 'utf8', env: {} } as const;
      const { stdout, stderr, status } = spawnSync(path.join(root, loader), [...loaded, ...args], options);
      assert.equal(status, 0, stderr);
      return stdout.trim();
    };
    assert.match(run('cli/main.js', '--version'), /^\d+\.\d+\.\d+$/);
    assert.equal(run('--eval', 'console.log(typeof require("rocksdb-native"))'), 'function');

    // The kernel runs the interpreter with its argument, then the path of the script, and then the script's arguments.
    const etcd = path.join(root, 'usr/local/bin/etcd');
    assert.equal(statSync(etcd).mode & 0o111, 0o111);
    const [interpreter, program] = readFileSync(etcd, 'utf8').split('\n')[0]!.split(' ');
    assert.equal(interpreter, '#!/usr/local/bin/node');
    // With its name and memory flags already set, the program does not re-execute itself, which would bypass the loader.
    const version = run(...memberNodeFlags, path.join(root, program!), '/usr/local/bin/etcd', '--version');
    assert.match(version, /^etcd Version: /);
  });

  test('is annotated with the name to import it under', () => {
    const { annotations } = indexOf(layout);
    assert.equal(annotations['io.containerd.image.name'], 'registry.example/team/quorate:1.2.3');
    assert.equal(annotations['org.opencontainers.image.ref.name'], '1.2.3');
  });

  test('has a manifest.json for Docker versions that do not read the OCI index', () => {
    const entries = JSON.parse(readFileSync(path.join(layout, 'manifest.json'), 'utf8'));
    assert.deepEqual(
      entries.map(({ RepoTags }: { RepoTags: string[] }) => RepoTags.map((tag) => tag.split(':')[1])),
      [['1.2.3', '1.2.3-amd64'], ['1.2.3-arm64']],
    );
    for (const { Config, Layers } of entries) {
      const { rootfs } = JSON.parse(readFileSync(path.join(layout, Config), 'utf8'));
      assert.equal(rootfs.diff_ids.length, Layers.length);
      for (const layer of Layers) assert.ok(existsSync(path.join(layout, layer)));
    }
  });
});

async function make(from: ImageParts, unpacked: string): Promise<void> {
  const archive = `${unpacked}.tar`;
  const work = `${unpacked}-work`;
  mkdirSync(unpacked);
  // Stronger compression would test nothing more, and would take 30 s of CPU time.
  await writeImage(archive, work, from, defaultVariant, facts, 1);
  runCommand('tar', ['-xf', archive, '-C', unpacked]);
}

function isProgram(root: string, file: string): boolean {
  try {
    return readFileSync(path.join(root, file)).subarray(0, 4).equals(Buffer.from('\x7fELF'));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EISDIR') return false;
    throw error;
  }
}
