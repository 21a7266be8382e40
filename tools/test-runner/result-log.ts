/** Records each file's result by the commit's content, outside the checkout, so that a run can resume in any clone. */
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { cacheDirectory } from './cache-directory.ts';
import type { FileResult } from './run-files.ts';
import { listTestVariables } from './test-variables.ts';

export class ResultLog {
  readonly #commit: string;
  readonly #directory: string;

  private constructor(commit: string, tree: string) {
    this.#commit = commit;
    const key = hash('sha256', JSON.stringify([tree, listTestVariables(process.env)]));
    this.#directory = path.join(cacheDirectory, 'results', key);
  }

  /** @returns null unless the tree is exactly a commit */
  static open(): ResultLog | null {
    if (!existsSync('.git')) return null;
    const commit = git('rev-parse', 'HEAD');
    if (commit === null) return null;
    const tree = git('rev-parse', `${commit}^{tree}`);
    if (tree === null || git('status', '--porcelain', '--untracked-files=normal') !== '') return null;
    return new ResultLog(commit, tree);
  }

  /** The file's latest result. */
  read(file: string): FileResult | null {
    try {
      return JSON.parse(readFileSync(this.#locate(file), 'utf8')) as FileResult;
    } catch {
      // The file runs again if its result is missing or was only partly written.
      return null;
    }
  }

  write(result: FileResult): void {
    try {
      if (this.#hasChanged()) return;
      mkdirSync(this.#directory, { recursive: true });
      writeFileSync(this.#locate(result.file), JSON.stringify(result));
    } catch (error) {
      // A container's user may have no home directory. That must not fail the tests.
      console.error(`cannot record the result for --resume; set XDG_CACHE_HOME: ${(error as Error).message}`);
    }
  }

  /** After an edit or a checkout during the run, a result says nothing about the commit. */
  #hasChanged(): boolean {
    return git('diff', '--quiet', this.#commit) === null;
  }

  #locate(file: string): string {
    return path.join(this.#directory, `${encodeURIComponent(file)}.json`);
  }
}

function git(...args: readonly string[]): string | null {
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8', maxBuffer: Number.POSITIVE_INFINITY });
  return status === 0 ? stdout.trim() : null;
}
