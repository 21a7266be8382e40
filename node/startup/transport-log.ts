/** Adapts a member's log to the transport's interface: one method per level, with the fields before the event name. */
import type { Observer } from '../server/observer.ts';
import type { TransportLog } from '../transport/types.ts';

export function transportLog(log: Observer['log']): TransportLog {
  return {
    info: (fields: object, event: string) => log('info', event, fields as Record<string, unknown>),
    warn: (fields: object, event: string) => log('warn', event, fields as Record<string, unknown>),
  };
}
