/** Decides from declarations and recorded durations which suite a file belongs to, and whether CI runs it. */
import type { Declaration, SuiteName } from './declarations.ts';
import { type Duration, FAST_FILE } from './durations.ts';
import type { PrerequisiteName } from './prerequisites.ts';

export type TestFile = Duration & {
  readonly path: string;
  readonly suite: SuiteName;
  readonly needs: readonly PrerequisiteName[];
  readonly alwaysRunsInCi: boolean;
  readonly runsAlone: boolean;
  /** CI runs every cheap file. `npm test` runs those within `FAST_FILE.cpuSeconds`, and those that protect data. */
  readonly isCheap: boolean;
  /** Whether `--quick` runs the file: it ends within `FAST_FILE.seconds`, or declares the core suite. */
  readonly isQuick: boolean;
};

const MAX_CHEAP_CPU_SECONDS = 2;
/** For the files that are neither cheap nor in the core suite. It is calibrated against the recorded durations, so review it after a full `--record`. */
const CI_BUDGET_CORE_SECONDS = 2380;

const UNRECORDED: Duration = { seconds: 1, cpuSeconds: FAST_FILE.cpuSeconds };
/** Files that need these install packages on their first run, which a recorded duration may not include. */
const INSTALLERS: readonly PrerequisiteName[] = ['python', 'micromamba'];
const INSTALL_CORE_SECONDS = 30;

export function classify(path: string, declaration: Declaration, recorded: Duration | undefined): TestFile {
  const { needs = [], alwaysRunsInCi = false, runsAlone = false } = declaration;
  const duration = recorded ?? UNRECORDED;
  const isCheap = declaration.suite === undefined && needs.length === 0 && duration.cpuSeconds <= MAX_CHEAP_CPU_SECONDS;
  const fitsCore = isCheap && (alwaysRunsInCi || duration.cpuSeconds <= FAST_FILE.cpuSeconds);
  const suite = declaration.suite ?? (fitsCore ? 'core' : 'integration');
  if (suite === 'core' && needs.length > 0) {
    throw new Error(
      `${path} needs ${needs.join(', ')}, but the core suite may need only Node.js: declare another suite`,
    );
  }
  const isQuick = duration.seconds < FAST_FILE.seconds || declaration.suite === 'core';
  return {
    path,
    suite,
    needs,
    runsAlone,
    isCheap,
    isQuick,
    alwaysRunsInCi: alwaysRunsInCi || recorded === undefined,
    ...duration,
  };
}

/** The files that CI runs after the core suite: the cheap and the required ones, and then the cheapest that fit the budget. */
export function selectForCi(files: readonly TestFile[], budgetCoreSeconds = CI_BUDGET_CORE_SECONDS): TestFile[] {
  let spentCoreSeconds = 0;
  return files
    .filter(({ suite }) => suite !== 'core')
    .sort((a, b) => Number(b.alwaysRunsInCi) - Number(a.alwaysRunsInCi) || coreSeconds(a) - coreSeconds(b))
    .filter((file) => {
      if (file.isCheap) return true;
      spentCoreSeconds += coreSeconds(file);
      return file.alwaysRunsInCi || spentCoreSeconds <= budgetCoreSeconds;
    });
}

/** What a file takes from a machine with two cores. */
function coreSeconds({ suite, needs, runsAlone, seconds, cpuSeconds }: TestFile): number {
  // The CPU time of a file does not include Kubernetes, Docker and their containers.
  if (suite === 'e2e' || suite === 'docker') return seconds;
  const installSeconds = needs.some((name) => INSTALLERS.includes(name)) ? INSTALL_CORE_SECONDS : 0;
  return installSeconds + (runsAlone ? 2 * seconds : cpuSeconds);
}
