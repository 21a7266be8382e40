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

/** A well-formed log entry whose effect in etcd cannot be determined or reproduced. */
export class NotReplayable extends Error {}
