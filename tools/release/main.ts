/** `npm run release -- --out DIRECTORY` builds all release artifacts; see docs/internals/releasing.md. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { Command } from 'commander';
import { writeDebianPackages } from '../deb/debian-package.ts';
import { linkedModules } from '../image/etcd/etcd-tools.ts';
import { etcdVariant } from '../image/etcd/variant.ts';
import { defaultVariant, type ImageVariant, writeImage } from '../image/image.ts';
import { fetchImageParts } from '../image/image-parts.ts';
import { platforms } from '../image/platforms.ts';
import { buildKubectl } from '../kubectl/build.ts';
import { packPackages } from '../package/pack.ts';
import { createDirectoryAtomically } from './atomic-directory.ts';
import { defaultRepository } from './chart.ts';
import { signChecksums, writeChecksums } from './checksums.ts';
import { changedFiles, readCommit } from './commit.ts';
import type { ReleaseOptions } from './options.ts';
import { findReleaseProblems } from './preflight.ts';
import { writeReleaseFiles } from './release-files.ts';

const { version } = JSON.parse(readFileSync(path.join(import.meta.dirname, '../../package.json'), 'utf8'));

const command = new Command('npm run release --')
  .description('Build all release artifacts.')
  .requiredOption('--out <directory>', 'output directory; must be empty or not exist')
  .option('--image <name>', 'repository to which the image will be published, without a tag', defaultRepository())
  .option('--sign-with <file>', 'SSH private key for signing the checksums')
  .option('--debian-mirror <url>', 'Debian mirror to use instead of the apt sources; repeatable', collect, [])
  .allowExcessArguments(false)
  .parse();
const given = command.opts();

try {
  const options: ReleaseOptions = {
    out: given['out'],
    repository: given['image'],
    signingKey: given['signWith'] ?? null,
    mirrors: given['debianMirror'],
  };
  const problems = findReleaseProblems(version, options);
  if (problems.length > 0) throw new Error(problems.join('\n'));
  await release(options);
  for (const name of readdirSync(options.out)) {
    console.log(`${(statSync(path.join(options.out, name)).size / 1e6).toFixed(1).padStart(7)} MB  ${name}`);
  }
} catch (error) {
  // The message says what blocks the release; a stack trace would not help.
  console.error((error as Error).message);
  process.exitCode = 1;
}

async function release({ out, repository, signingKey, mirrors }: ReleaseOptions): Promise<void> {
  const { hash: revision, committedAt: createdAt } = readCommit();
  await createDirectoryAtomically(out, async (directory, work) => {
    console.log('npm packages');
    await packPackages(directory);
    console.log('image dependencies');
    const metadata = { repository, version, revision, createdAt };
    const parts = await fetchImageParts(path.join(work, 'parts'), mirrors);
    const write = (variant: ImageVariant): Promise<string> => {
      const name = `quorate-image-${version}${variant.suffix}`;
      return writeImage(path.join(directory, `${name}.tar`), path.join(work, name), parts, variant, metadata);
    };
    console.log('image');
    const digest = await write(defaultVariant);
    console.log('etcd-compatible image');
    const etcdImage = { digest: await write(etcdVariant), goModules: platforms.flatMap(linkedModules) };
    console.log('Debian packages');
    await writeDebianPackages(directory, path.join(work, 'deb'), parts, { version, createdAt });
    console.log('chart, manifest, notes');
    await writeReleaseFiles(directory, work, { ...parts, digest }, etcdImage, metadata);
    console.log('kubectl quorate');
    await buildKubectl(directory, { modifiedAt: createdAt });
    if (readCommit().hash !== revision || changedFiles().length > 0) {
      throw new Error('the working tree changed during the build: build the release again');
    }
    writeChecksums(directory);
    if (signingKey !== null) signChecksums(directory, signingKey);
  });
}

function collect(value: string, before: readonly string[]): readonly string[] {
  return [...before, value.replace(/\/+$/, '')];
}
