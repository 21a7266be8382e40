/**
 * `npm run capture`: runs each release that has no file in captured/ yet, and packs what it stores. After a change to
 * the sample data, delete the files first.
 */
import { existsSync } from 'node:fs';
import { releaseName, releases } from '../../tools/release/releases.ts';
import { packFiles } from './packed-files.ts';
import { captureOf, storeSample } from './released-data.ts';

for (const release of releases.filter((one) => !existsSync(captureOf(one)))) {
  await packFiles(captureOf(release), (directory) => storeSample(release, directory));
  console.log(`Captured ${releaseName(release)}.`);
}
