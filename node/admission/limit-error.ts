import { RequestError } from '../runtime/request-error.ts';

/** A refusal whose message names a limit of this member. The etcd API passes the message on to the client. */
export class LimitError extends RequestError {}

export function overloaded(cause: string): LimitError {
  return new LimitError('overloaded', `this member is overloaded: ${cause}; retry later or use another member`);
}
