/** The stores, workloads and protocols of `npm run bench -- stores`. */

export type Store = {
  readonly name: string;
  readonly keys: number;
  readonly minValueBytes: number;
  readonly maxValueBytes: number;
  /** Quorate's `--cache-size`, if it is not the default. */
  readonly cacheMiB?: number;
};

export type Workload = {
  readonly name: string;
  readonly title: string;
  /** The workload of the load generator, in test/etcd/clientv3/recipes/store-workloads.go. */
  readonly operation: string;
  readonly clients: number;
  /** Zero if the operation is not a list. */
  readonly listedKeys: number;
  /** V8 optimizes a function after a number of calls, however long those take. */
  readonly warmUpOperations: number;
};

export type Protocol = { readonly name: 'gRPC' | 'HTTP' };

export const PROTOCOLS: readonly Protocol[] = [{ name: 'gRPC' }, { name: 'HTTP' }];

export const ORDINARY = { minValueBytes: 1000, maxValueBytes: 4000 };
const SMALL = { minValueBytes: 100, maxValueBytes: 400 };

export const STORES: readonly Store[] = [
  ...Object.entries({ '3MB': 1100, '30MB': 11_000, '100MB': 40_000, '1GB': 400_000 }).flatMap(([name, keys]) => [
    { name, keys, ...ORDINARY },
    { name: `${name}-small`, keys: 10 * keys, ...SMALL },
  ]),
  { name: '1GB-cached', keys: 400_000, ...ORDINARY, cacheMiB: 1280 },
  { name: '1GB-small-cached', keys: 4_000_000, ...SMALL, cacheMiB: 1792 },
];

const SINGLE = { clients: 32, listedKeys: 0, warmUpOperations: 20_000 };
const OF_100 = { clients: 8, listedKeys: 100, warmUpOperations: 2000 };
const OF_1000 = { clients: 4, listedKeys: 1000, warmUpOperations: 200 };
const OF_10000 = { clients: 1, listedKeys: 10_000, warmUpOperations: 20 };

/** In the order of a run: the reads come first, because the writes leave history and background work behind. */
export const WORKLOADS: readonly Workload[] = [
  { name: 'get', title: 'Random get', operation: 'get', ...SINGLE },
  { name: 'list-100', title: 'List of 100', operation: 'list', ...OF_100 },
  { name: 'list-1000', title: 'List of 1,000', operation: 'list', ...OF_1000 },
  { name: 'list-10000', title: 'List of 10,000', operation: 'list', ...OF_10000 },
  { name: 'pages', title: 'List of 10,000 in pages of 500', operation: 'pages', ...OF_10000 },
  { name: 'same-list', title: 'The same list of 100', operation: 'same-list', ...OF_100 },
  { name: 'put-list-100', title: 'Put, then list of 100', operation: 'put-and-list', ...OF_100 },
  { name: 'put-list-1000', title: 'Put, then list of 1,000', operation: 'put-and-list', ...OF_1000 },
  { name: 'compare-and-put', title: 'Compare-and-put with a watch', operation: 'compare-and-put', ...SINGLE },
  {
    name: 'prefix-delete',
    title: 'Put 3 keys, then delete their prefix',
    operation: 'prefix-delete',
    ...SINGLE,
    warmUpOperations: 5000,
  },
];

export function describeStore({ name, keys, minValueBytes, maxValueBytes, cacheMiB }: Store): string {
  const [count, min, max] = [keys, minValueBytes, maxValueBytes].map((number) => number.toLocaleString('en'));
  return `${name}: ${count} values of ${min} to ${max} bytes${cacheMiB === undefined ? '' : `, in a cache of ${cacheMiB} MiB`}`;
}

/** Spreads the sizes evenly, also among neighboring keys. */
export function valueBytesOf(
  { minValueBytes, maxValueBytes }: Pick<Store, 'minValueBytes' | 'maxValueBytes'>,
  n: number,
): number {
  return minValueBytes + ((n * 7919) % (maxValueBytes - minValueBytes + 1));
}
