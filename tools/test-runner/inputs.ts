/** Computes the digest of everything that can affect a group's results. Uncommitted edits count like commits. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import path from 'node:path';
import { type Group, groupOf, matches } from './groups.ts';
import type { TestFile } from './suites.ts';
import { listTestVariables } from './test-variables.ts';

export class Inputs {
  readonly #groupsByTest: ReadonlyMap<string, Group | null>;
  readonly #otherDirectories: readonly string[];
  /** The digest of each file when it was first read. Most files are inputs of several groups. */
  readonly #digests = new Map<string, string>();

  /** @param otherDirectories directories outside the checkout that are inputs of every group */
  constructor(tests: readonly TestFile[], otherDirectories: readonly string[]) {
    this.#groupsByTest = new Map(tests.map((test) => [test.path, groupOf(test)]));
    this.#otherDirectories = otherDirectories;
  }

  isInput(file: string, group: Group): boolean {
    return this.#groupsByTest.get(file) === group || !matches(group.irrelevant, file);
  }

  /** The digest is the same in every clone, wherever it is. */
  digestOf(group: Group): string {
    return this.#describe(group, (file) => this.#digests.getOrInsertComputed(file, digestOfFile));
  }

  /** A value that every edit changes, even an edit that is undone later. */
  versionOf(group: Group): string {
    return this.#describe(group, (file) => String(lstatSync(file, { bigint: true }).mtimeNs));
  }

  #describe(group: Group, describeFile: (file: string) => string): string {
    const describe = (directory: string, files: readonly string[]): string[][] =>
      files.map((file) => [file, describeFile(path.join(directory, file))]);
    const own = listCheckout().filter((file) => this.isInput(file, group));
    const others = this.#otherDirectories.map((directory) => describe(directory, listFiles(directory)));
    const environment = [process.version, process.arch, process.env['NODE_OPTIONS'], listTestVariables(process.env)];
    return hash('sha256', JSON.stringify([environment, describe('.', own), others]));
  }
}

function digestOfFile(file: string): string {
  const stats = lstatSync(file);
  if (stats.isSymbolicLink()) return `link ${readlinkSync(file)}`;
  return `${stats.mode & 0o100 ? 'program' : 'file'} ${hash('sha256', readFileSync(file))}`;
}

/** The files in the working directory that Git does not ignore, whether or not they are committed. */
export function listCheckout(): string[] {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', '--deduplicate'];
  return execFileSync('git', args, { encoding: 'utf8', maxBuffer: Number.POSITIVE_INFINITY })
    .split('\0')
    .filter((file) => file !== '' && lstatSync(file, { throwIfNoEntry: false })?.isDirectory() === false)
    .sort();
}

/** The paths of all files below a directory, relative to it. */
export function listFiles(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => path.relative(directory, path.join(entry.parentPath, entry.name)))
    .sort();
}
