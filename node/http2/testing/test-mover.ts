/** A `ClientMover` on the real clock, which logs nothing. */
import { systemClock } from '../../runtime/clock.ts';
import { ClientMover, type ClientMoverOptions } from '../client-mover.ts';

export function testMover(options: Partial<ClientMoverOptions> = {}): ClientMover {
  return new ClientMover({ cause: () => null, clock: systemClock, log: () => {}, ...options });
}
