/** A `ClientMover` for one fault at a time. By default, it uses the real clock and logs nothing. */
import { type Clock, systemClock } from '../../../platform/runtime/clock.ts';
import { findMove } from '../../server/health/effects.ts';
import type { FaultKind } from '../../server/health/policy.ts';
import { ClientMover, type ClientMoverOptions } from '../client-mover.ts';

type Options = {
  readonly cause?: () => FaultKind | null;
  readonly clock?: Clock;
  readonly log?: ClientMoverOptions['log'];
};

export function testMover({ cause = () => null, clock = systemClock, log = () => {} }: Options = {}): ClientMover {
  const move: ClientMoverOptions['move'] = () => {
    const kind = cause();
    return kind && findMove([{ kind, message: '' }], 'node');
  };
  return new ClientMover({ move, clock, log });
}
