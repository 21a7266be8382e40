/**
 * Makes the Helm chart as it is published: with the release's image as its default, and with bytes that follow from its
 * content.
 */
import { cpSync, createWriteStream, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { parse, parseDocument } from 'yaml';
import { filesBelow } from '../archive/entries.ts';
import { tarOf } from '../archive/tar.ts';
import { runCommand } from '../run-command.ts';

const CHART = path.join(import.meta.dirname, '../../charts/quorate');

/** Name of the image, without its tag, that the chart installs when nobody says otherwise. */
export function defaultRepository(): string {
  return parse(readFileSync(path.join(CHART, 'values.yaml'), 'utf8')).image.repository;
}

/** Copies the chart, and gives the copy this image. */
export function copyChart(directory: string, repository: string): void {
  cpSync(CHART, directory, { recursive: true });
  const file = path.join(directory, 'values.yaml');
  const values = parseDocument(readFileSync(file, 'utf8'));
  values.setIn(['image', 'repository'], repository);
  writeFileSync(file, values.toString({ lineWidth: 0 }));
}

/**
 * @param chart a folder
 * @param work an empty folder for what is needed meanwhile
 */
export async function packChart(chart: string, work: string, archive: string, modifiedAt: Date): Promise<void> {
  runCommand('helm', ['lint', '--strict', chart]);
  // Helm decides which files belong to a package. But it writes the time of day into the archive, so the archive is
  // made anew.
  runCommand('helm', ['package', chart, '--destination', work]);
  const [packed] = readdirSync(work);
  const unpacked = path.join(work, 'unpacked');
  mkdirSync(unpacked);
  runCommand('tar', ['-xzf', path.join(work, packed!), '-C', unpacked]);
  const entries = filesBelow(path.join(unpacked, 'quorate'), 'quorate');
  await pipeline(tarOf(entries, modifiedAt), createGzip(), createWriteStream(archive));
}
