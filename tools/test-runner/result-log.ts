/** Records each file's result by the commit's content, outside the checkout, so that a run can resume in any clone. */
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { cacheDirectory } from './cache-directory.ts';
import { readsMarkdown } from './markdown-readers.ts';
import type { FileResult } from './run-files.ts';
import { listTestVariables } from './test-variables.ts';

export class ResultLog {
  readonly #commit: string;
  readonly #treeHash: string;
  readonly #treeHashWithoutMarkdown: string;

  /** @param entries the mode, hash and path of each committed file */
  private constructor(commit: string, entries: readonly string[]) {
    this.#commit = commit;
    const digest = (included: readonly string[]): string =>
      hash('sha256', JSON.stringify([included, listTestVariables(process.env)]));
    this.#treeHash = digest(entries);
    this.#treeHashWithoutMarkdown = digest(entries.filter((entry) => !entry.endsWith('.md')));
  }

  /** @returns null unless the tree is exactly a commit */
  static open(): ResultLog | null {
    if (!existsSync('.git')) return null;
    const commit = git('rev-parse', 'HEAD');
    if (commit === null) return null;
    const entries = git('ls-tree', '-r', '-z', commit);
    if (entries === null || git('status', '--porcelain', '--untracked-files=normal') !== '') return null;
    return new ResultLog(commit, entries.split('\0'));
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
      if (this.#hasChangedFor(result.file)) return;
      const location = this.#locate(result.file);
      mkdirSync(path.dirname(location), { recursive: true });
      writeFileSync(location, JSON.stringify(result));
    } catch (error) {
      // A container's user may have no home directory. That must not fail the tests.
      console.error(`cannot record the result for --resume; set XDG_CACHE_HOME: ${(error as Error).message}`);
    }
  }

  /** After an edit or a checkout during the run, a result says nothing about the commit. */
  #hasChangedFor(file: string): boolean {
    return git('diff', '--quiet', this.#commit, '--', readsMarkdown(file) ? '.' : ':!*.md') === null;
  }

  #locate(file: string): string {
    const key = readsMarkdown(file) ? this.#treeHash : this.#treeHashWithoutMarkdown;
    return path.join(cacheDirectory, 'results', key, `${encodeURIComponent(file)}.json`);
  }
}

function git(...args: readonly string[]): string | null {
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8', maxBuffer: Number.POSITIVE_INFINITY });
  return status === 0 ? stdout.trim() : null;
}
