import { type Clock, systemClock } from '../../platform/runtime/clock.ts';

/** A clock whose timers fire without a delay. `onSkip` receives the delay just before. */
export function skippingClock(onSkip: (delayMs: number) => void = () => {}): Clock {
  return {
    ...systemClock,
    after(delayMs, callback) {
      const immediate = setImmediate(() => {
        onSkip(delayMs);
        callback();
      });
      return { cancel: () => clearImmediate(immediate) };
    },
  };
}
