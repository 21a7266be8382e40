/** Decides which endpoints may serve a linearizable read although they do not belong to the primary. */
import { PRIMARY_PARAMETER } from '../api/headers.ts';
import { QuorateError, type QuorateErrorCode } from '../errors.ts';
import type { Request } from './http-request.ts';
import { isNotPrimary } from './primary.ts';
import { isFromProxy, isOutage } from './retry.ts';

/** The part of `ClientOptions` that concerns standbys. */
export type StandbyOptions = {
  readonly endpoints: readonly string[];
  readonly allowStandby?: boolean | undefined;
  readonly onStandbyRead?: ((endpoint: string) => void) | undefined;
};

const ADVICE = ". To read a standby's data, create the client with allowStandby: true";

/** The errors of a member that serves no reads, and may belong to either cluster. */
const OUT_OF_SERVICE: ReadonlySet<QuorateErrorCode> = new Set([
  'unreachable',
  'not_ready',
  'parked',
  'stopping',
  'no_leader',
]);

/** A proxy responds in the place of a member that it cannot reach. Its rate limit says nothing about the member. */
function isOutOfService(error: QuorateError): boolean {
  return isFromProxy(error) ? error.status !== 429 && isOutage(error, true) : OUT_OF_SERVICE.has(error.code);
}

export class StandbyReads {
  readonly #options: StandbyOptions;
  /** The endpoints to which the client has fallen back. */
  readonly #fallbacks = new Set<string>();

  constructor(options: StandbyOptions) {
    this.#options = options;
  }

  isAccepted(endpoint: string): boolean {
    return this.#options.allowStandby === true || this.#fallbacks.has(endpoint);
  }

  /** Returns the request for one attempt at this endpoint. */
  prepare(request: Request, endpoint: string): Request {
    if (request.needsPrimary !== true) return request;
    if (this.isAccepted(endpoint)) return { ...request, needsPrimary: false };
    const accept = `${request.headers?.['accept'] ?? '*/*'}; ${PRIMARY_PARAMETER}`;
    return { ...request, headers: { ...request.headers, accept } };
  }

  /** Names the option in the error of a read that a standby has refused. */
  addAdvice(error: unknown): void {
    const { allowStandby, onStandbyRead } = this.#options;
    if (allowStandby === true || onStandbyRead !== undefined) return;
    if (error instanceof QuorateError && error.code === 'follower' && !error.message.endsWith(ADVICE))
      error.message += ADVICE;
  }

  /**
   * With `onStandbyRead`, falls back once every endpoint has refused a read or is out of service.
   *
   * @param error null if the read has succeeded
   * @param earlier the errors of the call's earlier attempts, by endpoint
   * @returns whether the call can start again at an accepted endpoint
   */
  noteResult(endpoint: string, error: QuorateError | null, earlier: ReadonlyMap<string, QuorateError>): boolean {
    const { endpoints, onStandbyRead } = this.#options;
    if (onStandbyRead === undefined) return false;
    if (error === null || error.code === 'key_not_found') {
      if (this.#fallbacks.has(endpoint)) onStandbyRead(endpoint);
      return false;
    }
    const errorOf = (one: string) => (one === endpoint ? error : earlier.get(one));
    const mayBePrimary = (last?: QuorateError) => last === undefined || !(isNotPrimary(last) || isOutOfService(last));
    if (endpoints.map(errorOf).some(mayBePrimary)) return false;
    const refusing = endpoints.filter((one) => isNotPrimary(errorOf(one)));
    for (const one of refusing) this.#fallbacks.add(one);
    return refusing.length > 0;
  }
}
