/** Records which files have passed on which inputs. The records are outside the checkout, so every clone shares them. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { cacheDirectory } from './cache-directory.ts';
import { type Group, groupOf } from './groups.ts';
import type { Inputs } from './inputs.ts';
import type { TestFile } from './suites.ts';

export class ResultLog {
  readonly #inputs: Inputs;
  /** The digest of each group's inputs when the run began. */
  readonly #digests = new Map<Group, string>();

  /** Create the log before anything is built or copied from the checkout. */
  constructor(inputs: Inputs, files: readonly TestFile[]) {
    this.#inputs = inputs;
    for (const group of new Set(files.map(groupOf))) {
      if (group !== null) this.#digests.set(group, inputs.digestOf(group));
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
      if (!hasPassed || this.#inputs.digestOf(group) !== this.#digests.get(group)) return;
      mkdirSync(path.dirname(record), { recursive: true });
      writeFileSync(record, '');
    } catch (error) {
      // A container's user may have no home directory. That must not fail the tests.
      console.error(`cannot record the result of ${file.path}; set XDG_CACHE_HOME: ${(error as Error).message}`);
    }
  }

  #locate(file: TestFile, group: Group): string {
    return path.join(cacheDirectory, 'results', this.#digests.get(group)!, encodeURIComponent(file.path));
  }
}
