/** The images that behave in a special way. A mirror may add a prefix to their names. */

/** Cannot be pulled. */
export const BROKEN = 'broken';
/** Exits at once. */
export const CRASHING = 'crashing';
/** Supports only data format 1. */
export const OLD_IMAGE = 'operator:0';
/** Runs a release that the operator refuses. */
export const OLD_RELEASE = 'release:0.12.0';
/** Takes `SLOW_PULL_MS` to pull. Deleting the pod cancels the pull. */
export const SLOW = 'slow';
export const SLOW_PULL_MS = 720_000;
