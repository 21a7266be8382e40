/** Records which files have passed on which inputs. The records are outside the checkout, so every clone shares them. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { cacheDirectory } from './cache-directory.ts';
import { type Group, groupOf } from './groups.ts';
import type { Inputs } from './inputs.ts';
import type { TestFile } from './suites.ts';

export class ResultLog {
  readonly #inputs: Inputs;
  /** Each group's inputs when the run began. */
  readonly #initial = new Map<Group, { readonly version: string; readonly digest: string }>();

  /** Create the log before anything is built or copied from the checkout. */
  constructor(inputs: Inputs, files: readonly TestFile[]) {
    this.#inputs = inputs;
    const groups = [...new Set(files.map(groupOf))].filter((group) => group !== null);
    // The versions come first, so that an edit while the digests are computed changes them.
    const versions = groups.map((group) => inputs.versionOf(group));
    for (const [at, group] of groups.entries()) {
      this.#initial.set(group, { version: versions[at]!, digest: inputs.digestOf(group) });
    }
  }

  /** Whether the file's latest run on these inputs passed. */
  hasPassed(file: TestFile): boolean {
    const group = groupOf(file);
    return group !== null && existsSync(this.#locate(file, group));
  }

  write(file: TestFile, hasPassed: boolean): void {
    const group = groupOf(file);
    if (group === null) return;
    const record = this.#locate(file, group);
    try {
      rmSync(record, { force: true });
      // After an edit during the run, the file may have tested either version.
      if (!hasPassed || this.#inputs.versionOf(group) !== this.#initial.get(group)!.version) return;
      mkdirSync(path.dirname(record), { recursive: true });
      writeFileSync(record, '');
    } catch (error) {
      // A container's user may have no home directory. That must not fail the tests.
      console.error(`cannot record the result of ${file.path}; set XDG_CACHE_HOME: ${(error as Error).message}`);
    }
  }

  #locate(file: TestFile, group: Group): string {
    return path.join(cacheDirectory, 'results', this.#initial.get(group)!.digest, encodeURIComponent(file.path));
  }
}
