import dns, { type LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { type Clock, systemClock } from './clock.ts';
import { LastResponses } from './last-responses.ts';

type Result = Parameters<Parameters<LookupFunction>[2]>;

/**
 * Makes all connections of this process use a host's last addresses while DNS is slow or down. Otherwise a lookup that
 * outlasts a connect timeout fails every attempt. It wraps `dns.lookup`, because the global `fetch` takes no resolver.
 */
export function installDnsFallback(clock: Pick<Clock, 'after'> = systemClock): void {
  const responses = new LastResponses<Result>(clock);
  const { lookup } = dns;
  const ask = (host: string, options: LookupOptions): Promise<Result> =>
    new Promise((resolve, reject) =>
      lookup(host, options, (...response) => {
        const [error] = response;
        // A deleted name must not keep its addresses.
        if (error === null || error.code === 'ENOTFOUND') resolve(response);
        else reject(error);
      }),
    );
  dns.lookup = new Proxy(lookup, {
    apply: (_lookup, _this, args: Parameters<LookupFunction>) => {
      if (args.length < 3) return Reflect.apply(lookup, dns, args);
      const [host, options, callback] = args;
      responses
        .get(JSON.stringify([host, options]), () => ask(host, options))
        .then(
          (response) => process.nextTick(callback, ...response),
          (error: unknown) => process.nextTick(callback, error),
        );
    },
  });
}
