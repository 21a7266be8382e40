/** etcd's data cannot be imported. The message gives the reason and what to do. */
export class ImportRefused extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'ImportRefused';
  }
}

/** The remedy for a log entry that only etcd can apply. A clean shutdown leaves no entries to replay. */
export const LET_ETCD_REPLAY =
  'Start etcd on this directory, wait until it is healthy, stop it with SIGTERM, and start Quorate again';

/** The remedy for damaged files. Restoring only one member of a cluster would give it other data than its peers. */
export const REPLACE_OR_RESTORE =
  'If a majority of the members is intact, migrate them, and start this member with empty data and WAL directories and ' +
  '--initial-cluster-state existing. Otherwise restore a backup on all members with "etcdutl snapshot restore", which ' +
  'loses the writes since that backup';

/** A well-formed log entry whose effect in etcd cannot be determined or reproduced. */
export class NotReplayable extends Error {}
