/** The shipped programs that the benchmarks run. Each is compiled on first use and removed on exit. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installProgram } from '../test/harness/shipped-program.ts';
import { releasedTree } from '../test/upgrade/released-tree.ts';
import { lastRelease } from '../tools/release/releases.ts';

let program: string | undefined;
let releasedProgram: Promise<string> | undefined;

/** The entry point of this tree's program. */
export function shippedProgram(): string {
  program ??= installProgram(makeDirectory());
  return program;
}

/** The entry point of the last release's program. It requires the git history. */
export function lastReleaseProgram(): Promise<string> {
  releasedProgram ??= releasedTree(lastRelease).then((tree) => installProgram(makeDirectory(), tree));
  return releasedProgram;
}

function makeDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-program-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
