/** `npm run image -- --out FILE` builds a release's image from the working tree, for this machine's platform only. */
import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { Command } from 'commander';
import { readCommit } from '../release/commit.ts';
import { etcdVariant } from './etcd/variant.ts';
import { defaultVariant, writeImage } from './image.ts';
import { fetchImageParts } from './image-parts.ts';
import { hostPlatform } from './platforms.ts';

/** The archive stays on this machine. Compression would only cost time, and does not affect the image ID. */
const GZIP_LEVEL = 0;

const given = new Command('npm run image --')
  .description('Build the release image for this platform, as localhost/quorate:test.')
  .requiredOption('--out <file>', 'OCI archive to write')
  .option('--etcd', 'build the etcd-compatible image instead, as localhost/quorate:test-etcd; needs Go')
  .option('--tag <tag>', "the tag to use instead of 'test'", 'test')
  .option('--debian-mirror <url...>', 'Debian mirrors to use instead of the apt sources')
  .parse()
  .opts();

const work = mkdtempSync(path.join(os.tmpdir(), 'quorate-image-'));
try {
  const { hash: revision, committedAt: createdAt } = readCommit();
  const metadata = { repository: 'localhost/quorate', version: given['tag'], revision, createdAt };
  const parts = await fetchImageParts(path.join(work, 'parts'), given['debianMirror'] ?? [], [hostPlatform()]);
  const variant = given['etcd'] ? etcdVariant : defaultVariant;
  await writeImage(given['out'], path.join(work, 'image'), parts, variant, metadata, GZIP_LEVEL);
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
} finally {
  rmSync(work, { recursive: true });
}
