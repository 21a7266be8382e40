/** The interface of a large load: it runs against a cluster, verifies that no data is lost, and reports figures. */
import type { RunningCluster, StartOptions } from '../etcd/member-process.ts';

/** The unit of a figure. Lower is better, except for rates and limits. */
export type Unit = '/s' | 'bytes' | 'operations' | 's' | 'ms' | 'µs' | 'MiB' | '';

export type Figure = { readonly what: string; readonly value: number; readonly unit: Unit };

export type Outcome = {
  readonly figures: readonly Figure[];
  /** Why the load did not finish, or null if it did. */
  readonly failure: string | null;
};

export type Report = (what: string, value: number, unit: Unit) => void;

export type Load = {
  readonly name: string;
  /** Describes the load for the results table. */
  readonly describe: (size: number) => string;
  /** The number of keys, watches, leases or clients in a full-size run. */
  readonly size: number;
  /** Whether the load starts with an empty store or with the keys of `loads/fill.ts`. */
  readonly startsWith: 'nothing' | 'keys';
  readonly members?: StartOptions;
  /**
   * Rejects if an acknowledged write is missing or a request fails unexpectedly. Afterward, all members are running,
   * unless they crashed on their own.
   */
  readonly run: (cluster: RunningCluster, size: number, report: Report) => Promise<void>;
};
