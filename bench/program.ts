/** The shipped programs that the benchmarks run. Each is compiled on first use and removed on exit. */

import { releasedTree } from '../test/upgrade/released-tree.ts';
import { installTemporaryProgram } from '../tools/package/install-program.ts';
import { lastRelease } from '../tools/release/releases.ts';

let program: string | undefined;
let releasedProgram: Promise<string> | undefined;

/** The entry point of this tree's program. */
export function shippedProgram(): string {
  program ??= installTemporaryProgram();
  return program;
}

/** The entry point of the last release's program. It requires the git history. */
export function lastReleaseProgram(): Promise<string> {
  releasedProgram ??= releasedTree(lastRelease).then(installTemporaryProgram);
  return releasedProgram;
}
