/**
 * A Lease shared by several processes, each on its own unreliable network. The test controls when each request and
 * response is delivered, so an abandoned request may still take effect.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { KubeError } from '../errors.ts';
import type { Lease } from '../kinds.ts';
import type { KubeApi, Preconditions, RequestOptions, Stored } from '../types.ts';

export interface Call {
  readonly who: string;
  readonly verb: 'get' | 'create' | 'patch';
  /** Delivers and executes the request. The response stays in flight. */
  readonly arrive: () => void;
  /** Delivers the response, if the request was executed. */
  readonly respond: () => void;
  /** Drops the connection. The sender sees an error, but the request may still be executed. */
  readonly lose: () => void;
}

export class LeaseServer {
  lease: Stored<Lease> | null = null;
  /** The in-flight calls, oldest first. */
  readonly calls: Call[] = [];
  #version = 0;

  get holder(): string | undefined {
    return this.lease?.spec?.holderIdentity;
  }

  /** The API client of one process. */
  apiOf(who: string, clock: Clock): KubeApi {
    const ask = <R>(verb: Call['verb'], options: RequestOptions | undefined, run: () => R): Promise<R> =>
      this.#call(who, verb, clock, options, run);
    const api: Pick<KubeApi, 'get' | 'create' | 'patch'> = {
      get: (_kind, _name, options) => ask('get', options, () => this.lease as never),
      create: (_kind, object, options) =>
        ask('create', options, () => {
          if (this.lease !== null) throw new KubeError('AlreadyExists', 'create Lease: exists');
          return this.#store({ ...(object as Lease) }) as never;
        }),
      patch: (_kind, _name, change, options) => {
        const { spec } = change as { spec: NonNullable<Lease['spec']> };
        return ask('patch', options, () => {
          if (this.lease === null) throw new KubeError('NotFound', 'patch Lease: not there');
          const { resourceVersion } = options as Preconditions;
          if (resourceVersion !== this.lease.metadata.resourceVersion) throw new KubeError('Conflict', 'patch Lease');
          return this.#store({ ...this.lease, spec }) as never;
        });
      },
    };
    return api as KubeApi;
  }

  /** Completes all in-flight calls except those of one process, and returns their number. */
  settleAll(except?: string): number {
    const settled = this.calls.filter(({ who }) => who !== except);
    for (const call of settled) {
      call.arrive();
      call.respond();
    }
    return settled.length;
  }

  #store(lease: Lease): Stored<Lease> {
    this.#version += 1;
    const metadata = { namespace: 'ns', name: 'operator', uid: 'u', resourceVersion: String(this.#version) };
    this.lease = { ...lease, apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
    return this.lease;
  }

  #call<R>(
    who: string,
    verb: Call['verb'],
    clock: Clock,
    options: RequestOptions | undefined,
    run: () => R,
  ): Promise<R> {
    return new Promise((resolve, reject) => {
      const timer = clock.after(options?.deadlineMs ?? 10_000, () =>
        reject(new KubeError('Timeout', `${who} ${verb}`)),
      );
      const abort = () => reject(new KubeError('Aborted', `${who} ${verb}`));
      options?.signal?.addEventListener('abort', abort);
      let outcome: (() => void) | null = null;
      let isLost = false;
      const end = () => {
        timer.cancel();
        options?.signal?.removeEventListener('abort', abort);
        this.calls.splice(this.calls.indexOf(call), 1);
      };
      const call: Call = {
        who,
        verb,
        arrive: () => {
          if (outcome !== null) return;
          try {
            const result = run();
            outcome = () => resolve(result);
          } catch (error) {
            outcome = () => reject(error as KubeError);
          }
          if (isLost) end();
        },
        respond: () => {
          if (outcome === null || isLost) return;
          outcome();
          end();
        },
        lose: () => {
          isLost = true;
          reject(new KubeError('Unreachable', `${who} ${verb}: cut`));
          if (outcome !== null) end();
        },
      };
      this.calls.push(call);
    });
  }
}
