/** The loads of the comparison, defined as arguments for etcd's `benchmark`. */

/**
 * The cluster that a load runs against. The `TLS` cluster has few keys and accepts only TLS connections. An
 * `empty` cluster is started for each load, so that no load pays for the compactions of another. The `post-pause`
 * cluster has few keys, serves all rounds, and is quiet before each of them.
 */
export type Setting = 'few keys' | 'TLS' | 'many keys' | 'empty' | 'post-pause';

export type Load = {
  readonly name: string;
  readonly setting: Setting;
  readonly clients: number;
  readonly connections: number;
  readonly command: readonly string[];
  /** The number of requests, or of puts in a watch load. `totalFlag` is the `benchmark` flag that sets this number. */
  readonly total: number;
  readonly totalFlag: string;
  /** Whether each request writes one of the keys 0 to `total`. */
  readonly fillsKeys: boolean;
  /** Whether requests are sent at a fixed rate instead of as fast as possible. */
  readonly isPaced: boolean;
  /** The number of keys, counted from key 0, that have one watch each during the load. */
  readonly watchedKeys: number;
};

/** The 8-byte key that the range loads read. It is written before the loads start. */
export const RANGED_KEY = 'range-01';
export const VALUE_BYTES = 256;
const SIZES = ['--key-size=8', `--val-size=${VALUE_BYTES}`];
/** `benchmark range` of etcd 3.6 has no `--prefix`, and an argument cannot contain the zero byte that means all keys. */
const NEARLY_ALL_KEYS = ['\x01', '\u{10ffff}'];
/** The fraction of the requests that a quick run sends. A quick run is a smoke test, not a measurement. */
export const QUICK_SHARE = 0.1;

export function loadsOf(isQuick: boolean): Load[] {
  const many = { clients: 1000, connections: 100 };
  const keepAlive = { ...load('lease keep-alive', ['lease-keepalive'], 20_000), clients: 64, connections: 16 };
  const postPause: Load[] = [
    { ...put(30_000), clients: 64, connections: 16 },
    { ...put(2_000), clients: 1, connections: 1 },
    { ...put(30_000), ...many },
    { ...range('l'), ...many, name: 'range, linearizable', total: 50_000 },
    { ...range('s'), ...many, name: 'range, serializable', total: 50_000 },
    keepAlive,
  ];
  const all: Load[] = [
    ...postPause.map((each): Load => ({ ...each, name: `post-pause: ${each.name}`, setting: 'post-pause' })),
    {
      ...load('txn-mixed', ['txn-mixed', '', '--key-space-size=1000', '--limit=100', ...SIZES], 20_000),
      clients: 64,
      connections: 16,
    },
    { ...put(5_000), clients: 1, connections: 1 },
    { ...put(50_000), clients: 64, connections: 16 },
    { ...put(100_000), ...many },
    { ...range('l'), ...many, name: 'range, linearizable' },
    { ...range('s'), ...many, name: 'range, serializable' },
    keepAlive,
    {
      ...load(
        'watch latency',
        ['watch-latency', '--streams=10', '--watchers-per-stream=10', '--put-rate=200', ...SIZES],
        2000,
      ),
      totalFlag: '--put-total',
      isPaced: true,
      clients: 10,
      connections: 10,
    },
    {
      ...load('put on 500 watched keys', ['put', '--sequential-keys', '--key-space-size=500', ...SIZES], 50_000),
      clients: 64,
      connections: 16,
      watchedKeys: 500,
    },
    { ...put(50_000), name: 'TLS: put', setting: 'TLS', clients: 64, connections: 16 },
    { ...range('l'), ...many, name: 'TLS: range, linearizable', setting: 'TLS' },
    {
      ...load('a million keys: put', ['put', `--key-space-size=${manyKeys(isQuick)}`, ...SIZES], 50_000),
      setting: 'many keys',
      clients: 64,
      connections: 16,
    },
    {
      ...load('a million keys: list 100', ['range', ...NEARLY_ALL_KEYS, '--limit=100'], 200),
      setting: 'many keys',
      clients: 4,
      connections: 4,
    },
    { ...largePut('4 KiB', 4 << 10, 30_000), clients: 64, connections: 16 },
    { ...largePut('256 KiB', 256 << 10, 1500), clients: 8, connections: 8 },
    {
      ...load(
        'bulk load, 100 keys of 1 KB',
        ['txn-put', '--txn-ops=100', '--key-space-size=1000000', '--val-size=1000'],
        10_000,
      ),
      setting: 'empty',
      clients: 16,
      connections: 3,
    },
  ];
  return isQuick ? all.map((each) => ({ ...each, total: Math.ceil(each.total * QUICK_SHARE) })) : all;
}

/** The warm-up load for both systems, so that code is compiled and heaps have grown before measurements start. */
export function warmUp(isQuick: boolean, puts = 50_000): Load {
  return { ...put(isQuick ? puts * QUICK_SHARE : puts), name: 'warm-up', clients: 64, connections: 16 };
}

/** The number of keys in the `many keys` setting. */
export function manyKeys(isQuick: boolean): number {
  return isQuick ? 1_000_000 * QUICK_SHARE : 1_000_000;
}

function range(consistency: 'l' | 's'): Load {
  return load('range', ['range', RANGED_KEY, `--consistency=${consistency}`], 100_000);
}

function put(total: number): Load {
  const command = ['put', '--sequential-keys', `--key-space-size=${total}`, ...SIZES];
  return { ...load('put', command, total), fillsKeys: true };
}

function largePut(size: string, valueBytes: number, total: number): Load {
  const command = ['put', '--sequential-keys', `--key-space-size=${total}`, `--val-size=${valueBytes}`];
  return { ...load(`large values: put ${size}`, command, total), setting: 'empty' };
}

function load(name: string, command: readonly string[], total: number): Load {
  return {
    name,
    setting: 'few keys',
    clients: 1,
    connections: 1,
    command,
    total,
    totalFlag: '--total',
    fillsKeys: false,
    isPaced: false,
    watchedKeys: 0,
  };
}
