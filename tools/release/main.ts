/** `npm run release -- --out FOLDER` builds all release artifacts; see docs/internals/releasing.md. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { Command } from 'commander';
import { writeImage } from '../image/image.ts';
import { fetchImageParts } from '../image/image-parts.ts';
import { buildKubectl } from '../kubectl/build.ts';
import { packPackages } from '../package/pack.ts';
import { defaultRepository } from './chart.ts';
import { signChecksums, writeChecksums } from './checksums.ts';
import { changedFiles, readCommit } from './commit.ts';
import type { ReleaseOptions } from './options.ts';
import { problemsOf } from './problems.ts';
import { writeReleaseFiles } from './release-files.ts';
import { makeWhole } from './whole-directory.ts';

const { version } = JSON.parse(readFileSync(path.join(import.meta.dirname, '../../package.json'), 'utf8'));

const command = new Command('npm run release --')
  .description('Makes everything that a release consists of.')
  .requiredOption('--out <folder>', 'folder to make')
  .option('--image <name>', 'where the image will be published, without a tag', defaultRepository())
  .option('--sign-with <file>', 'key of ssh-keygen to sign the checksums with')
  .option('--debian-mirror <url>', "instead of those of this machine's apt; can be given more than once", collect, [])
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
  const problems = problemsOf(version, options);
  if (problems.length > 0) throw new Error(problems.join('\n'));
  preferPinnedNode();
  await release(options);
  for (const name of readdirSync(options.out)) {
    console.log(`${(statSync(path.join(options.out, name)).size / 1e6).toFixed(1).padStart(7)} MB  ${name}`);
  }
} catch (error) {
  // The message says what blocks the release; a stack trace would not help.
  console.error((error as Error).message);
  process.exitCode = 1;
}

/** Makes npm also run under the pinned Node, because another version may compress differently. */
function preferPinnedNode(): void {
  process.env['PATH'] = `${path.dirname(process.execPath)}${path.delimiter}${process.env['PATH']}`;
}

async function release({ out, repository, signingKey, mirrors }: ReleaseOptions): Promise<void> {
  const { hash: revision, committedAt: createdAt } = readCommit();
  await makeWhole(out, async (directory, work) => {
    console.log('npm packages');
    packPackages(directory);
    console.log('what the image is made of');
    const facts = { repository, version, revision, createdAt };
    const parts = fetchImageParts(path.join(work, 'parts'), mirrors);
    console.log('image');
    const archive = path.join(directory, `quorate-image-${version}.tar`);
    const digest = await writeImage(archive, path.join(work, 'image'), parts, facts);
    console.log('chart, manifest, notes');
    await writeReleaseFiles(directory, work, { ...parts, digest }, facts);
    console.log('kubectl quorate');
    await buildKubectl(directory, { modifiedAt: createdAt });
    if (readCommit().hash !== revision || changedFiles().length > 0) {
      throw new Error('the work tree has changed while the release was made from it: make it again');
    }
    writeChecksums(directory);
    if (signingKey !== null) signChecksums(directory, signingKey);
  });
}

function collect(value: string, before: readonly string[]): readonly string[] {
  return [...before, value.replace(/\/+$/, '')];
}
