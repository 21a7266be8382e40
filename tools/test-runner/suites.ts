/** Decides which suite a file belongs to. Only declarations count, so a new or slower file never displaces another. */
import type { Declaration, SuiteName } from './declarations.ts';
import { type Duration, FAST_FILE } from './durations.ts';
import type { PrerequisiteName } from './prerequisites.ts';

export type TestFile = Duration & {
  readonly path: string;
  readonly suite: SuiteName;
  readonly needs: readonly PrerequisiteName[];
  readonly runsAlone: boolean;
  readonly releaseOnly: boolean;
  readonly sharesProcess: boolean;
};

export const RELEASE_PARTS = ['e2e', 'compat', 'rest'] as const;
export type ReleasePart = (typeof RELEASE_PARTS)[number];

const UNRECORDED: Duration = { seconds: 1, cpuSeconds: FAST_FILE.cpuSeconds };
/** A file that shares a process neither starts Node.js nor loads its own imports. */
const UNRECORDED_SHARED: Duration = { ...UNRECORDED, cpuSeconds: 0.3 };

export function classify(path: string, declaration: Declaration, recorded: Duration | undefined): TestFile {
  const { needs = [], runsAlone = false, releaseOnly = false, sharesProcess = false } = declaration;
  const suite = declaration.suite ?? (needs.length === 0 ? 'core' : 'integration');
  if (suite === 'core' && needs.length > 0) {
    throw new Error(
      `${path} needs ${needs.join(', ')}, but the core suite may need only Node.js: declare another suite`,
    );
  }
  if (suite === 'core' && releaseOnly) {
    throw new Error(`${path} declares releaseOnly, but CI runs the whole core suite: declare another suite`);
  }
  const duration = recorded ?? (sharesProcess && suite === 'core' ? UNRECORDED_SHARED : UNRECORDED);
  return { path, suite, needs, runsAlone, releaseOnly, sharesProcess, ...duration };
}

/** @returns the command that runs the file before a release, or null if CI runs it */
export function releasePartOf({ suite, releaseOnly }: TestFile): ReleasePart | null {
  if (!releaseOnly) return null;
  return suite === 'e2e' || suite === 'compat' ? suite : 'rest';
}
