/**
 * etcd's backend quota. The member that receives a write compares its own size (store/history/retained-size.ts) with its
 * own quota. If the write does not fit, the member raises the replicated NOSPACE alarm, and from then on every member
 * rejects writes that grow the store until an administrator disarms it.
 */

import type { Log } from '../../../platform/runtime/log.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { BY_MEMBER } from '../../store/cluster/index.ts';
import type { Member, ProposalOptions, RequestOptions } from '../api/types.ts';
import type { Footprint } from './footprint.ts';

const REMEDY =
  'the cluster rejects puts until you disarm the NOSPACE alarm. Delete keys or raise --quota-backend-bytes, then run ' +
  '"etcdctl compact REVISION", "etcdctl defrag --cluster" and "etcdctl alarm disarm"';

type AlarmingMember = Pick<Member, 'membersOverQuota' | 'position' | 'propose'>;

export class BackendQuota {
  readonly #limitBytes: number;
  readonly #member: AlarmingMember;
  readonly #log: Log;
  /** The proposal of the alarm while it is in flight, which all rejected writes share. */
  #raising: Promise<void> | null = null;

  constructor(limitBytes: number, member: AlarmingMember, log: Log) {
    this.#limitBytes = limitBytes;
    this.#member = member;
    this.#log = log;
  }

  /** Whether the write could take a store of this size over the quota. */
  isExceededBy({ growthBytes }: Footprint, sizeBytes: number): boolean {
    return growthBytes > 0 && sizeBytes + growthBytes > this.#limitBytes;
  }

  /** Raises the alarm and only then rejects the write, so that a client that sees the error also finds the alarm. */
  async refuse(sizeBytes: number, { timeoutMs }: RequestOptions): Promise<never> {
    this.#raising ??= this.#raiseAlarm(sizeBytes, { timeoutMs, proposer: BY_MEMBER }).finally(() => {
      this.#raising = null;
    });
    await this.#raising;
    throw new RequestError(
      'no_space',
      `the write would exceed the database quota (${sizeBytes} of ${this.#limitBytes} bytes used): ` +
        'delete keys and compact, or raise --quota-backend-bytes, and then disarm the NOSPACE alarm',
    );
  }

  /** Proposes the alarm. If that fails, for example without a leader, the next rejected write tries again. */
  async #raiseAlarm(sizeBytes: number, options: ProposalOptions): Promise<void> {
    const member = this.#member;
    const fields = { size_bytes: sizeBytes, quota_bytes: this.#limitBytes };
    try {
      const { memberId } = member.position();
      if (member.membersOverQuota().includes(memberId)) return;
      await member.propose({ kind: 'MarkOverQuota', members: [memberId], isOver: true }, options);
      this.#log('error', 'quota_exceeded', { ...fields, remedy: REMEDY });
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      this.#log('warn', 'quota_alarm_not_raised', { ...fields, reason: error.message });
    }
  }
}
