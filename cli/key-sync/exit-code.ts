/** With `--exit-code`, 1 means only drift, so that a script can tell it from an outage or an invalid file. */

export const FAILURE_EXIT_CODE = 3;

let hasDrift = false;

export function reportDrift(): void {
  hasDrift = true;
  process.exitCode = 1;
}

/** Acts at the exit, because an uncaught exception and a failed write to standard output also exit with 1. */
export function separateFailureFromDrift(): void {
  process.off('exit', correctExitCode).on('exit', correctExitCode);
}

function correctExitCode(code: number): void {
  if (code === 1 && !hasDrift) process.exitCode = FAILURE_EXIT_CODE;
}
