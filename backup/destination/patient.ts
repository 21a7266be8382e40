import { Persistence } from '../persistence.ts';
import { type Patience, StoreUnavailable } from './types.ts';

/** Retries the requests of one object while the store is unavailable. */
export function patient({ patienceMs, onRetry }: Patience): Persistence {
  return new Persistence({
    mayPass: (error) => error instanceof StoreUnavailable,
    patienceMs,
    onFailure: (error) => onRetry(error as StoreUnavailable),
  });
}
