/**
 * The data formats that this build supports for entries, snapshots, the handshake and the data directory. A cluster uses one
 * format, and its leader raises it with a log entry once all members support the new one. What each format added is noted
 * at the feature: commands in commands.ts, the history index in rows/indexed-events.ts.
 */

/**
 * The format of new clusters. An existing cluster adopts it automatically once all members are upgraded. A format is never
 * lowered, so the cluster then cannot roll back to a release that lacks this one, even if it uses no new feature.
 */
export const FORMAT = 4;
export const OLDEST_FORMAT = 1;

/**
 * The newest format that this build supports. A cluster adopts a format above `FORMAT` only when it first uses a feature
 * that requires it. Until then it can roll back to any release that supports its current format.
 */
export const NEWEST_FORMAT: number = Math.max(FORMAT, 6);

/** The first format with explicit replication states. A cluster adopts it when it becomes a standby or is fenced. */
export const REPLICATION_FORMAT = 6;

/** The first format of clusters whose entries and history tell who has written. A cluster that has users takes it up. */
export const AUTHORS_FORMAT = 5;

/**
 * The highest format that a backup says it has. Later formats change what rows there are, of which those need to know nothing who
 * only save and check a backup: so programs of the last release do that for clusters of later formats, too. Members that
 * begin with one must know the cluster's own format, which the header tells beside this one (`dataFormat`).
 */
export const BACKUP_FORMAT = 3;

/**
 * The format of snapshots that were made of an etcd's, whatever the format of the cluster that begins with them: members that read
 * no more than the one before would raise revisions that shall go on, and know no password of etcd's.
 */
export const FROM_ETCD_FORMAT = 5;

/** The first format that applies transactions of more than 128 operations. A cluster adopts it with the first such write. */
export const LARGE_TXN_FORMAT = 6;

/** The first format whose auth state has `enabledAt`. A cluster adopts it when a member that only verifies JWTs enables authentication. */
export const ENABLED_AT_FORMAT = 6;
