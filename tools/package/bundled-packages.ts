/** Identifies the npm packages in an esbuild bundle, and collects their licenses. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

const root = path.join(import.meta.dirname, '../..');

/** The file in the compiled program that lists its bundled packages, in the format of package-lock.json. */
export const BUNDLED_PACKAGES = 'bundled-packages.json';

/** The directories of the packages that contain these files, sorted and relative to the repository root. */
export function packagesIn(files: readonly string[]): readonly string[] {
  const directories = files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []);
  return [...new Set(directories)].sort();
}

/** The fields of package-lock.json that the SBOM needs, by package directory. */
export function lockEntriesOf(directories: readonly string[]): Readonly<Record<string, object>> {
  const lock = JSON.parse(readFileSync(path.join(root, 'package-lock.json'), 'utf8'));
  return Object.fromEntries(
    directories.map((directory) => {
      const { version, license, integrity } = lock.packages[directory];
      return [directory, { version, license, integrity }];
    }),
  );
}

export function licensesOf(directories: readonly string[]): string {
  return directories
    .map((directory) => {
      const { name, version, license } = JSON.parse(readFileSync(path.join(root, directory, 'package.json'), 'utf8'));
      const file = readdirSync(path.join(root, directory)).find((one) => /^licen[cs]e/i.test(one));
      const text = file === undefined ? '' : `\n${readFileSync(path.join(root, directory, file), 'utf8').trim()}\n`;
      return `${name} ${version}: ${license}\n${text}`;
    })
    .join(`\n${'-'.repeat(80)}\n\n`);
}
