import { RequestError } from '../../platform/runtime/request-error.ts';
import type { LimitName } from './limit-table.ts';

/** A refusal whose message names a limit of this member. The etcd API passes the message on to the client. */
export class LimitError extends RequestError {
  readonly limit: LimitName;

  constructor(code: RequestError['code'], message: string, limit: LimitName) {
    super(code, message);
    this.limit = limit;
  }
}

export function overloaded(limit: LimitName, cause: string): LimitError {
  return new LimitError('overloaded', `this member is overloaded: ${cause}; retry later or use another member`, limit);
}
