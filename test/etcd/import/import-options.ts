import { systemDisk } from '../../../node/data-directory/system-disk.ts';
import type { ImportOptions } from '../../../node/migration/import/options.ts';
import { timing } from '../../../node/transport/testing/members.ts';
import { systemClock } from '../../../platform/runtime/clock.ts';
import type { Host } from './host.ts';

/** Options for importing a host's data in the test's own process. */
export function importOptions({ spec }: Host, directory: string): ImportOptions {
  const log = (): void => undefined;
  return {
    dataDirectory: spec.directory,
    walDirectory: null,
    peers: null,
    servesV2: false,
    directory,
    forceNewCluster: false,
    bootstrap: null,
    self: { name: spec.name, peerAddress: `127.0.0.1:${spec.peerPort}` },
    advertisesRegisteredAddress: false,
    electionTimeoutMs: 1000,
    network: {
      ...timing,
      listen: { host: '127.0.0.1', port: spec.peerPort },
      tls: null,
      sendQueueLimitBytes: 1 << 20,
      maxFrameBytes: 1 << 20,
      snapshotBytesPerSecond: Number.POSITIVE_INFINITY,
      clock: systemClock,
      random: () => 0.5,
      log,
    },
    reserveBytes: 0,
    freeBytes: () => systemDisk.freeBytes(directory),
    onStart: async () => undefined,
    log,
    signal: new AbortController().signal,
  };
}
