/** Builds the published Helm chart as a reproducible archive, with the release's image as the default. */
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { parse, parseDocument } from 'yaml';
import { filesBelow } from '../archive/entries.ts';
import { tarOf } from '../archive/tar.ts';
import { runCommand } from '../run-command.ts';

const CHART = path.join(import.meta.dirname, '../../charts/quorate');

/** The chart's default image repository, without a tag. */
export function defaultRepository(): string {
  return parse(readFileSync(path.join(CHART, 'values.yaml'), 'utf8')).image.repository;
}

/** Copies the chart and sets the image repository in the copy. */
export function copyChart(directory: string, repository: string): void {
  cpSync(CHART, directory, { recursive: true });
  const file = path.join(directory, 'values.yaml');
  const values = parseDocument(readFileSync(file, 'utf8'));
  values.setIn(['image', 'repository'], repository);
  writeFileSync(file, values.toString({ lineWidth: 0 }));
}

/**
 * @param chart the chart directory
 * @param work an empty scratch directory
 */
export async function packChart(chart: string, work: string, archive: string, modifiedAt: Date): Promise<void> {
  runCommand('helm', ['lint', '--strict', chart]);
  // Helm selects the files of the package, but writes the current time into the archive, so repack it.
  runCommand('helm', ['package', chart, '--destination', work]);
  const [packed] = readdirSync(work);
  const unpacked = path.join(work, 'unpacked');
  mkdirSync(unpacked);
  runCommand('tar', ['-xzf', path.join(work, packed!), '-C', unpacked]);
  const [name = ''] = readdirSync(unpacked);
  const entries = filesBelow(path.join(unpacked, name), name);
  writeFileSync(archive, gzipSync(await tarOf(entries, modifiedAt)));
}
