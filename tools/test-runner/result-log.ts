/** Records each file's result by commit, outside the checkout, so that an interrupted run can resume in any clone. */
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { cacheDirectory } from './cache-directory.ts';
import type { FileResult } from './run-files.ts';

/** Variables such as QUORATE_SEED change what a file tests. Those that locate a cluster or a browser do not. */
const TEST_VARIABLE = /^QUORATE_(?!E2E_|LOCAL_KUBE$|CHROMIUM$)/;

export class ResultLog {
  readonly #directory: string;

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /** @returns null unless the tree is exactly a commit */
  static open(): ResultLog | null {
    if (!existsSync('.git')) return null;
    const commit = git('rev-parse', 'HEAD');
    if (commit === null || git('status', '--porcelain', '--untracked-files=normal') !== '') return null;
    const variables = Object.keys(process.env)
      .filter((name) => TEST_VARIABLE.test(name))
      .sort();
    const variant = hash('sha256', JSON.stringify(process.env, variables)).slice(0, 8);
    return new ResultLog(path.join(cacheDirectory, 'results', commit, variant));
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
      mkdirSync(this.#directory, { recursive: true });
      writeFileSync(this.#locate(result.file), JSON.stringify(result));
    } catch (error) {
      // A container's user may have no home directory. That must not fail the tests.
      console.error(`cannot record the result for --resume; set XDG_CACHE_HOME: ${(error as Error).message}`);
    }
  }

  #locate(file: string): string {
    return path.join(this.#directory, `${encodeURIComponent(file)}.json`);
  }
}

function git(...args: readonly string[]): string | null {
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8' });
  return status === 0 ? stdout.trim() : null;
}
