/** Hands a response from `node:http` to the real `fetch`, through undici's dispatcher API. */
import type { IncomingMessage } from 'node:http';
import { finished } from 'node:stream';
import type { Dispatcher } from 'undici';
import { type ClientInit, toFetchCause } from '../../client/node/send-request.ts';

/** Every copy of undici, including the one in Node.js, shares its dispatcher under these symbols when it loads. */
function findGlobalDispatcher(): Dispatcher | undefined {
  const find = (version: number) => Reflect.get(globalThis, Symbol.for(`undici.globalDispatcher.${version}`));
  return find(2) ?? find(1);
}

/** Whether `fetch` is still the stub that loads Node's undici. Otherwise a proxy or a wrapper may need each request. */
export function isFetchUntouched(): boolean {
  return findGlobalDispatcher() === undefined && String(fetch).includes('internal/deps/undici');
}

/** Calls `fetch` as if it had already sent the request and received `message`. It then redirects or decompresses. */
export function continueInFetch(url: string, init: ClientInit, message: IncomingMessage): Promise<Response> {
  let isReplayed = false;
  const replayFirst: Dispatcher.DispatcherComposeInterceptor = (send) => (options, handler) => {
    if (isReplayed) return send(options, handler);
    isReplayed = true;
    replay(message, handler);
    return true;
  };
  // The global dispatcher exists only once `fetch` has been called.
  const dispatch: Dispatcher['dispatch'] = (options, handler) =>
    findGlobalDispatcher()!.compose(replayFirst).dispatch(options, handler);
  return fetch(url, { ...init, dispatcher: { dispatch } } as unknown as RequestInit);
}

function replay(message: IncomingMessage, handler: Dispatcher.DispatchHandler): void {
  const { socket } = message;
  const controller = {
    aborted: false,
    reason: null as Error | null,
    get paused() {
      return message.isPaused();
    },
    rawHeaders: message.rawHeaders.map((text) => Buffer.from(text, 'latin1')),
    abort(reason: Error): void {
      if (message.complete) return;
      controller.aborted = true;
      controller.reason = reason;
      message.destroy(reason);
    },
    pause: () => void message.pause(),
    resume: () => void message.resume(),
  };
  handler.onRequestStart?.(controller, null);
  handler.onResponseStart?.(controller, message.statusCode!, message.headers, message.statusMessage);
  message.on('data', (chunk: Buffer) => handler.onResponseData?.(controller, chunk));
  finished(message, (error) => {
    if (error) handler.onResponseError?.(controller, toFetchCause(error, socket));
    else handler.onResponseEnd?.(controller, {});
  });
}
