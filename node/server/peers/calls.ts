/** Questions from one member's driver to another's, with their answers and their failures. */
import { z } from 'zod';
import type { ApiErrorCode } from '../../../client/types.ts';
import type { MemberId } from '../../raft/types.ts';
import type { Call, CallReply } from '../../transport/types.ts';
import { type ClosedReason, closed } from '../closed-errors.ts';
import { RequestError } from '../request-error.ts';
import { type CallBody, type CallName, type CallResult, callSchemas, type MemberCalls } from './member-calls.ts';

/** What answers each call: a value, or a rejection with `RequestError`. */
export type CallHandlers = {
  readonly [N in CallName]: (body: MemberCalls[N]['body'], from: MemberId) => Promise<MemberCalls[N]['answer']>;
};

/** The handlers of leader/leader-calls.ts. The parts of a replica answer the other calls (parts.ts). */
export type LeaderCallHandlers = Omit<CallHandlers, 'reportSpace' | 'hash'>;

/** The member that was asked is of an older version and does not know the call, so it has done nothing. */
export class UnknownCall extends RequestError {
  constructor(member: MemberId, name: string) {
    const message = `member ${member} does not support the call '${name}': upgrade all members to this version first`;
    super('invalid_request', message);
  }
}

const UNKNOWN_CALL = 'unknown_call';
/** Members of the last release say `invalid_request` of an unknown call, as of much else: this text tells it apart. */
const RELEASED_UNKNOWN_CALL = "unknown call '";

const replySchema = z.object({
  ok: z.unknown().optional(),
  error: z
    .object({
      // A newer member may have codes that this version does not know.
      code: z.custom<ApiErrorCode | typeof UNKNOWN_CALL>((code) => typeof code === 'string'),
      message: z.string(),
    })
    .optional(),
});
type Failure = NonNullable<z.infer<typeof replySchema>['error']>;
type Reply = { readonly ok: CallResult<CallName> } | { readonly error: Failure };

type Waiting = {
  readonly to: MemberId;
  readonly deadlineMs: number;
  /** Takes the body of the reply, which nobody has read yet. */
  readonly resolve: (body: unknown) => void;
  readonly reject: (error: RequestError) => void;
};

/** So many that two lives share no id, and so few that a life's ids stay below 2^53. */
const FIRST_ID_RANGE = 2 ** 48;

export class Calls {
  readonly #send: (to: MemberId, frame: Call | CallReply) => void;
  readonly #handlers: CallHandlers;
  readonly #waiting = new Map<number, Waiting>();
  /**
   * Begins at random: an answer meant for this member's previous life must not be taken for one of this life's, such as a
   * hash for the time of a lease.
   */
  #lastId: number;
  #closed: ClosedReason | null = null;

  constructor(random: () => number, send: (to: MemberId, frame: Call | CallReply) => void, handlers: CallHandlers) {
    this.#lastId = Math.floor(random() * FIRST_ID_RANGE);
    this.#send = send;
    this.#handlers = handlers;
  }

  /** Rejects with `UnknownCall` where the other member is too old for the call. */
  async ask<N extends CallName>(to: MemberId, name: N, body: CallBody<N>, deadlineMs: number): Promise<CallResult<N>> {
    if (this.#closed !== null) throw closed(this.#closed);
    const id = ++this.#lastId;
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    this.#waiting.set(id, { to, deadlineMs, resolve, reject });
    this.#send(to, { kind: 'Call', id, method: name, body });
    const what = `the response of member ${to} to '${name}'`;
    const { ok, error } = read(replySchema, await promise, what);
    if (error === undefined) return read(callSchemas[name].answer, ok, what);
    throw errorOf(error, to, name);
  }

  received(from: MemberId, { id, method, body }: Call): void {
    const reply = (answer: Reply): void => this.#send(from, { kind: 'CallReply', id, body: answer });
    if (!isCallName(method)) return reply({ error: { code: UNKNOWN_CALL, message: `there is no call '${method}'` } });
    this.#answerJson(from, method, body).then(
      (ok) => reply({ ok }),
      (error: unknown) => reply({ error: describe(error) }),
    );
  }

  /** Answers a question. Whatever goes wrong becomes a rejection: no question may end this member. */
  async answer<N extends CallName>(from: MemberId, name: N, body: CallBody<N>): Promise<CallResult<N>> {
    return this.#handlers[name](body, from);
  }

  async #answerJson<N extends CallName>(from: MemberId, name: N, json: unknown): Promise<CallResult<N>> {
    return this.answer(from, name, read(callSchemas[name].body, json, `the call '${name}' of member ${from}`));
  }

  answered(from: MemberId, { id, body }: CallReply): void {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined || waiting.to !== from) return;
    this.#waiting.delete(id);
    waiting.resolve(body);
  }

  /** Fails the open questions to a member whose stream is gone: nobody knows whether it acted on them. */
  disconnected(from: MemberId): void {
    for (const [id, waiting] of this.#waiting) {
      if (waiting.to !== from) continue;
      this.#waiting.delete(id);
      waiting.reject(new RequestError('outcome_unknown', `the connection to member ${from} broke before it responded`));
    }
  }

  expire(nowMs: number): void {
    for (const [id, waiting] of this.#waiting) {
      if (waiting.deadlineMs > nowMs) continue;
      this.#waiting.delete(id);
      waiting.reject(new RequestError('timeout', `member ${waiting.to} did not respond in time`));
    }
  }

  /** Fails the open questions and all later ones: nothing would send them, and no clock would end them. */
  close(reason: ClosedReason): void {
    this.#closed = reason;
    for (const waiting of this.#waiting.values()) waiting.reject(closed(reason));
    this.#waiting.clear();
  }
}

function isCallName(method: string): method is CallName {
  return Object.hasOwn(callSchemas, method);
}

/** @throws RequestError where another version says something that this one does not understand */
function read<T>(schema: z.ZodType<T>, json: unknown, what: string): T {
  const result = schema.safeParse(json);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  const place = issue?.path.join('.') || 'its root';
  throw new RequestError('internal', `${what} is invalid at ${place}: ${issue?.message}`);
}

function describe(error: unknown): Failure {
  if (error instanceof RequestError) return { code: error.code, message: error.message };
  return { code: 'internal', message: error instanceof Error ? error.message : String(error) };
}

function errorOf({ code, message }: Failure, to: MemberId, name: CallName): RequestError {
  const isReleasedUnknown = code === 'invalid_request' && message.startsWith(RELEASED_UNKNOWN_CALL);
  return code === UNKNOWN_CALL || isReleasedUnknown ? new UnknownCall(to, name) : new RequestError(code, message);
}
