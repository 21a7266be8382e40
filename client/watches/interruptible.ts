import { abortSignal } from '../arguments.ts';

/**
 * Creates a generator that `return()` and `throw()` end immediately. A plain generator queues them behind a pending
 * `next()`, which in a watch may never settle.
 *
 * @param generate must finish without an error once its signal is aborted, by those methods or by `options.signal`. It
 *   also validates the options, so that the first `next()` reports a mistake.
 */
export function interruptible<T>(
  options: { readonly signal?: AbortSignal | undefined } | undefined,
  generate: (signal: AbortSignal) => AsyncGenerator<T, void, void>,
): AsyncGenerator<T, void, void> {
  const outer = abortSignal.isMet(options?.signal) ? options?.signal : undefined;
  const controller = new AbortController();
  const generator = generate(controller.signal);
  const next = generator.next.bind(generator);
  const finish = generator.return.bind(generator);
  const fail = generator.throw.bind(generator);
  // Listen only during a call, so that a long-lived signal does not retain abandoned generators.
  generator.next = async () => {
    const abort = () => controller.abort(outer?.reason);
    if (outer?.aborted) abort();
    outer?.addEventListener('abort', abort);
    try {
      return await next();
    } finally {
      outer?.removeEventListener('abort', abort);
    }
  };
  generator.return = (value) => {
    controller.abort();
    return finish(value);
  };
  // Finish first, because the generator would take the caller's error for a result of the abort, and swallow it.
  generator.throw = (error) => generator.return().then(() => fail(error));
  return generator;
}
