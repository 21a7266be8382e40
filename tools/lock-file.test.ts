import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { fixedLockFile, type LockFile, missingPackages, packagesWithInstallScripts } from './lock-file.ts';
import { externalPackages } from './package/external-packages.ts';

const hint = 'run: node tools/fix-lock-file.ts';
const text = readFileSync(path.join(import.meta.dirname, '../package-lock.json'), 'utf8');

test('the lock file lists the builds for every platform, so that npm ci works with any registry', () => {
  const missing = missingPackages(JSON.parse(text) as LockFile).map(({ name }) => name);
  assert.deepEqual(missing, [], hint);
});

test('no package runs an install script', () => {
  assert.deepEqual(packagesWithInstallScripts(JSON.parse(text) as LockFile), [], hint);
});

test('every downloaded package has an integrity hash', () => {
  for (const [place, { integrity }] of Object.entries((JSON.parse(text) as LockFile).packages)) {
    if (place === '') continue;
    assert.ok(integrity, `${place}: add the output of npm view NAME@VERSION dist.integrity`);
  }
});

test('a package that the bundles load has one version, so that a checkout runs the same one', () => {
  const { packages } = JSON.parse(text) as LockFile;
  const copies = Object.keys(packages).filter(
    (place) => !packages[place]!.dev && externalPackages.some((name) => place.endsWith(`/node_modules/${name}`)),
  );
  assert.deepEqual(copies, [], 'add an entry to overrides in package.json');
});

/**
 * If one package does not support the installed Node, npm warns, and Yarn refuses to install anything. The bundled
 * packages count too, because npm installs them with a git URL.
 */
test("the npm package's dependencies support every Node that package.json allows", () => {
  const { packages } = JSON.parse(text) as LockFile;
  const oldest = /^>=(\d+)(?:\.(\d+))?$/.exec((packages['']!.engines as { readonly node: string }).node)!;
  const rankOf = (major: string, minor = '0'): number => Number(major) * 1000 + Number(minor);
  const restricted = Object.entries(packages).filter(([, { dev, engines }]) => {
    const wanted = (engines as { readonly node?: string } | undefined)?.node ?? '*';
    // A range such as `^20.19 || >=22.12` has gaps, so only its open-ended alternative counts.
    const open = />=?\s*v?(\d+)(?:\.(\d+))?/.exec(wanted);
    const allowsAll = wanted === '*' || (open !== null && rankOf(open[1]!, open[2]) <= rankOf(oldest[1]!, oldest[2]));
    return dev !== true && !allowsAll;
  });
  assert.deepEqual(
    restricted.map(([place]) => place),
    [],
  );
});

test('no runtime package is only a peer dependency, which Yarn would not install', () => {
  const { packages } = JSON.parse(text) as LockFile;
  const peers = Object.keys(packages).filter((place) => packages[place]!.peer && !packages[place]!.dev);
  assert.deepEqual(peers, []);
});

test('the lock file names no registry', () => {
  assert.doesNotMatch(text, /"resolved": "http/);
});

test('a package that the registry lacked is added with its platform', () => {
  const lock = {
    packages: { 'node_modules/a': { dev: true, optionalDependencies: { '@a/linux-arm64-musl': '1.2.3' } } },
  };
  assert.deepEqual(fixedLockFile(lock).packages['node_modules/@a/linux-arm64-musl'], {
    version: '1.2.3',
    cpu: ['arm64'],
    os: ['linux'],
    libc: ['musl'],
    dev: true,
    optional: true,
  });
});

test('the install script of a package is disabled', () => {
  const lock = { packages: { a: { version: '1.0.0', hasInstallScript: true } } };
  assert.deepEqual(fixedLockFile(lock).packages, { a: { version: '1.0.0' } });
});
