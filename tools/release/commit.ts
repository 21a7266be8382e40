/** The commit that a release is built from. */
import path from 'node:path';
import { runCommand } from '../run-command.ts';

export type Commit = { readonly hash: string; readonly committedAt: Date };

const root = path.join(import.meta.dirname, '../..');

function git(...args: readonly string[]): string {
  return runCommand('git', args, { cwd: root }).trimEnd();
}

export function readCommit(): Commit {
  const [hash = '', seconds = ''] = git('log', '-1', '--format=%H %ct').split(' ');
  return { hash, committedAt: new Date(Number(seconds) * 1000) };
}

/** The modified and untracked files in the work tree. */
export function changedFiles(): readonly string[] {
  return git('status', '--porcelain')
    .split('\n')
    .filter((line) => line !== '');
}

export function isCommitKnown(hash: string): boolean {
  try {
    git('cat-file', '-e', `${hash}^{commit}`);
    return true;
  } catch {
    return false;
  }
}

/** Extracts the commit's files into an empty directory. */
export function unpackCommit(hash: string, directory: string): void {
  const archive = `${directory}.tar`;
  git('archive', '--output', archive, hash);
  runCommand('tar', ['-xf', archive, '-C', directory]);
}
