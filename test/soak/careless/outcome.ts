/** Classifies a response as a client's retry logic would. */
import { Code, codeName } from '../../../node/etcd/grpc/status.ts';

export type Outcome = {
  /** `Abandoned`: the call ended without a status, because one side closed it. */
  readonly kind: 'Ok' | 'Retryable' | 'Permanent' | 'Internal' | 'Abandoned';
  readonly text: string;
};

export const OK: Outcome = { kind: 'Ok', text: 'ok' };
export const ABANDONED: Outcome = { kind: 'Abandoned', text: 'abandoned' };

const RETRYABLE_CODES: readonly Code[] = [
  Code.Canceled,
  Code.DeadlineExceeded,
  Code.ResourceExhausted,
  Code.Unavailable,
];
const RETRYABLE_STATUSES: readonly number[] = [408, 421, 429, 503, 504];
/** Errors that another client's write can cause or clear. */
const DEPENDS_ON_DATA =
  /not.found|compacted|future.revision|exists|too.large|precondition_failed|entries_gone|election: |session/;

export function grpcOutcome(code: Code, message: string): Outcome {
  if (code === Code.Ok) return OK;
  const text = `${codeName(code)} ${message}`;
  if (code === Code.Internal || code === Code.DataLoss) return { kind: 'Internal', text };
  return { kind: RETRYABLE_CODES.includes(code) ? 'Retryable' : 'Permanent', text };
}

export function httpOutcome(status: number, body: string): Outcome {
  if (status < 400) return OK;
  const gatewayCode = /"code":(\d+)/.exec(body)?.[1];
  if (gatewayCode !== undefined) return grpcOutcome(Number(gatewayCode) as Code, body);
  const text = `HTTP ${status} ${body}`;
  if (status === 500) return { kind: 'Internal', text };
  return { kind: RETRYABLE_STATUSES.includes(status) ? 'Retryable' : 'Permanent', text };
}

/** Whether the response claims that the request can never succeed. An idle member must then refuse it too. */
export function blamesRequest({ kind, text }: Outcome): boolean {
  return kind === 'Permanent' && !DEPENDS_ON_DATA.test(text);
}
