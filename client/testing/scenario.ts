/**
 * A real member and its clients, on a fake clock. Time passes only while no request is in transit, so the speed of the
 * machine has no effect. The member's own clock stands still: a lease ends only when it is revoked.
 */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { startTestApi, type TestApi, type TestApiOptions } from '../../node/http-api/testing/start-test-api.ts';
import { type Client, createClient } from '../client.ts';
import { QuorateError } from '../errors.ts';
import type { ClientOptions } from '../options.ts';
import { FakeClock } from './fake-clock.ts';
import { SwitchedLink } from './switched-link.ts';

export type Sent = {
  /** The method and the path, such as `PUT /v1/kv/a`. */
  readonly route: string;
  readonly query: URLSearchParams;
  readonly init: RequestInit;
  /** The body, if it is JSON. */
  readonly json: string;
  readonly atMs: number;
};

/** Handles a request in place of the member. `send` passes it on. */
export type Intercept = (request: Sent, send: () => Promise<Response>) => Response | Promise<Response>;

export type Link = {
  readonly client: Client;
  readonly switchTo: SwitchedLink['switchTo'];
  /** The requests that `intercept` has seen. */
  readonly sent: Sent[];
  intercept: Intercept;
};

export const passOn: Intercept = (_, send) => send();

const LONGEST_STEP_MS = 500;
const LONGEST_WAIT_MS = 120_000;

export class Scenario {
  readonly api: TestApi;
  /** A client that no fault affects. */
  readonly direct: Client;
  readonly clock: FakeClock;
  readonly #t: TestContext;
  readonly #inTransit = new Set<Promise<unknown>>();

  private constructor(t: TestContext, api: TestApi) {
    this.#t = t;
    this.api = api;
    this.direct = createClient({ endpoints: [api.url], fetch: this.fetch });
    api.member.machine.stopClock();
    this.clock = new FakeClock(t);
  }

  static async start(t: TestContext, options: TestApiOptions = {}): Promise<Scenario> {
    return new Scenario(t, await startTestApi(t, options));
  }

  connect(options: Partial<ClientOptions> = {}): Link {
    const intercepting: typeof fetch = async (url, init = {}) => {
      const { pathname, searchParams: query } = new URL(url as string);
      // An idle watch sends its probes in real time.
      if (this.#t.signal.aborted || pathname === '/livez') return this.fetch(url, init);
      const route = `${init.method} ${decodeURIComponent(pathname)}`;
      const request = {
        route,
        query,
        init,
        json: typeof init.body === 'string' ? init.body : '',
        atMs: performance.now(),
      };
      link.sent.push(request);
      return link.intercept(request, () => this.fetch(url, init));
    };
    const switched = new SwitchedLink(this.api.url, { ...options, fetch: intercepting });
    const link: Link = {
      client: switched.client,
      switchTo: (to) => switched.switchTo(to),
      sent: [],
      intercept: passOn,
    };
    return link;
  }

  /** Lets the clients do everything that needs no time. */
  async settle(): Promise<void> {
    await this.#waitForResponses();
    // An event or the end of a connection has no response to wait for, but arrives before that of a later request.
    await (await this.fetch(`${this.api.url}/livez`)).text();
    await this.#waitForResponses();
  }

  async #waitForResponses(): Promise<void> {
    // A body, or the event of a watch, can arrive an iteration of the event loop after a response.
    for (let quietCount = 0; quietCount < 3; quietCount++) {
      if (this.#inTransit.size > 0) quietCount = 0;
      await Promise.allSettled(this.#inTransit);
      await setImmediate();
    }
  }

  async pass(durationMs: number): Promise<void> {
    const endAtMs = performance.now() + durationMs;
    await this.settle();
    while (performance.now() < endAtMs) await this.#step(endAtMs - performance.now());
    await this.settle();
  }

  async passUntil(check: () => boolean | Promise<boolean>): Promise<void> {
    const endAtMs = performance.now() + LONGEST_WAIT_MS;
    await this.settle();
    while (!(await check())) {
      assert.ok(performance.now() < endAtMs, `this never became true: ${check}`);
      await this.#step(LONGEST_STEP_MS);
    }
  }

  /** Lets time pass until the call has settled. */
  async finish<T>(call: Promise<T>): Promise<T> {
    const outcome = track(call);
    await this.passUntil(() => outcome() !== 'pending');
    return call;
  }

  async expireLeases(): Promise<void> {
    for (const { id } of await this.direct.leases()) await this.direct.revokeLease(id);
  }

  #step(limitMs: number): Promise<void> {
    this.clock.advance(Math.min(limitMs, LONGEST_STEP_MS, this.clock.nextTimerInMs));
    return this.#waitForResponses();
  }

  /** The clock waits for the requests of this function. */
  readonly fetch: typeof fetch = async (url, init) => {
    // A permanent error ends the background work that a test has left.
    if (this.#t.signal.aborted) return new Response(null, { status: 410 });
    const response = fetch(url, init);
    this.#inTransit.add(response);
    return response.finally(() => this.#inTransit.delete(response));
  };
}

/** Returns a function that yields `pending`, `resolved`, or the code or text of the call's error. */
export function track(call: Promise<unknown>): () => string {
  let outcome = 'pending';
  call.then(
    () => {
      outcome = 'resolved';
    },
    (error) => {
      outcome = error instanceof QuorateError ? error.code : String(error);
    },
  );
  return () => outcome;
}

/** A member's error response. */
export function refusal(status: number, code: string): Response {
  return Response.json({ error: { code, message: code } }, { status });
}

/** A request that gets no response, until the client gives it up. */
export function silence({ init: { signal } }: Sent): Promise<never> {
  return new Promise((_, reject) => {
    signal!.throwIfAborted();
    signal!.addEventListener('abort', () => reject(signal!.reason));
  });
}

/** Holds back the responses to requests that start with `route`, until `action` has finished. */
export function after(route: string, action: () => unknown): Intercept {
  return async (request, send) => {
    const response = await send();
    if (request.route.startsWith(route)) await action();
    return response;
  };
}

/** Runs `action` before the first request that starts with `route`. */
export function before(route: string, action: () => unknown): Intercept {
  let isDue = true;
  return async (request, send) => {
    if (isDue && request.route.startsWith(route)) {
      isDue = false;
      await action();
    }
    return send();
  };
}
