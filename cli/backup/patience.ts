import type { Patience } from '../../backup/destination/types.ts';

/** In the middle of a large object a store may be away for some minutes, and whoever waits is told why. */
export const sittingOut: Patience = {
  patienceMs: 600_000,
  onRetry: ({ message }) => void process.stderr.write(`${message}; retrying\n`),
};

/** For whoever tries again as a whole, and tells by itself. */
export const notWaiting: Patience = { patienceMs: 0, onRetry: () => {} };
