import dns, { type LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { type Clock, systemClock } from './clock.ts';
import { LastAnswers } from './last-answers.ts';

type Answer = Parameters<Parameters<LookupFunction>[2]>;

/**
 * Makes all connections of this process use a host's last addresses while DNS is slow or down. Otherwise a lookup that
 * outlasts a connect timeout fails every attempt. It wraps `dns.lookup`, because the global `fetch` takes no resolver.
 */
export function installDnsFallback(clock: Pick<Clock, 'after'> = systemClock): void {
  const answers = new LastAnswers<Answer>(clock);
  const { lookup } = dns;
  const ask = (host: string, options: LookupOptions): Promise<Answer> =>
    new Promise((resolve, reject) =>
      lookup(host, options, (...answer) => {
        const [error] = answer;
        // A deleted name must not keep its addresses.
        if (error === null || error.code === 'ENOTFOUND') resolve(answer);
        else reject(error);
      }),
    );
  dns.lookup = new Proxy(lookup, {
    apply: (_lookup, _this, args: Parameters<LookupFunction>) => {
      if (args.length < 3) return Reflect.apply(lookup, dns, args);
      const [host, options, callback] = args;
      answers
        .get(JSON.stringify([host, options]), () => ask(host, options))
        .then(
          (answer) => process.nextTick(callback, ...answer),
          (error: unknown) => process.nextTick(callback, error),
        );
    },
  });
}
