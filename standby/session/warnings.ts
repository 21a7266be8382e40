/** Warns the user about behavior that will change after the standby is promoted. Each warning is shown once. */
import type { ApiUsers } from '../../client/api/replication.ts';

/** The defaults of a member's `--max-request-size` and `--max-txn-operations`. */
const DEFAULT_REQUEST_BYTES = 1.5 * 2 ** 20;
const DEFAULT_TXN_OPERATIONS = 128;

export class Warnings {
  readonly #onWarning: (text: string) => void;
  readonly #given = new Set<string>();

  constructor(onWarning: (text: string) => void) {
    this.#onWarning = onWarning;
  }

  /** Checks the size of one write to the source. */
  write(revision: number, puts: number, bytes: number): void {
    if (puts > DEFAULT_TXN_OPERATIONS) {
      this.#once(
        'operations',
        `revision ${revision} of the source is a transaction with ${puts} puts. By default, members reject more than ${DEFAULT_TXN_OPERATIONS}: set --max-txn-operations to the source's limit before you switch`,
      );
    }
    if (bytes > DEFAULT_REQUEST_BYTES) {
      this.#once(
        'bytes',
        `revision ${revision} of the source writes ${bytes} bytes. By default, members reject more than 1.5 MiB: set --max-request-size to the source's limit before you switch`,
      );
    }
  }

  negativeLease(key: Buffer, id: bigint): void {
    this.#once(
      'lease',
      `key ${JSON.stringify(key.toString())} has lease ${id}. Quorate does not support negative lease IDs, so such keys are copied without a lease and do not expire after a switchover: delete them then, or attach them to a new lease`,
    );
  }

  users({ isEnabled, users }: ApiUsers, usesClientCertificate: boolean): void {
    const limited = users.filter(
      ({ roles, passwordHash }) => !roles.includes('root') && (usesClientCertificate || passwordHash === null),
    );
    if (!isEnabled || limited.length === 0) return;
    this.#once(
      'certificates',
      `users without the root role, such as ${JSON.stringify(limited[0]!.name)}, may log in to the source with client certificates. Give the members the same CA in --client-tls-ca, and do not set --admin-certificates=any: with that value, such a certificate can download all keys`,
    );
  }

  quotas(count: number): void {
    if (count === 0) return;
    this.#once(
      'quotas',
      'the source has per-prefix quotas, which are not replicated: set them on the standby with quorate limit set',
    );
  }

  unknownRole(): void {
    this.#once(
      'role',
      "the source's address does not serve /v1/status, so the standby's lag will not show if the source is itself a standby that is behind: use an address that also serves the HTTP API",
    );
  }

  /** Warns about the limits of fencing an etcd source. */
  etcdSource(): void {
    this.#once(
      'etcd',
      'a switchover stops writes to etcd with its CORRUPT alarm. etcd then fails its /health and /readyz probes, and it still renews leases. ' +
        'Before you switch, add exclude=CORRUPT to /health probes and exclude=data_corruption to /readyz probes, and plan to stop etcd or move lock holders within one lease TTL',
    );
  }

  #once(topic: string, text: string): void {
    if (this.#given.has(topic)) return;
    this.#given.add(topic);
    this.#onWarning(text);
  }
}
