/**
 * etcd's backend quota. The member that receives a write compares its own size (store/history/retained-size.ts) with its
 * own quota. If the write does not fit, the member raises the replicated NOSPACE alarm, and from then on every member
 * rejects writes that grow the store until an administrator disarms it.
 */

import type { Log } from '../../../platform/runtime/log.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { BY_MEMBER } from '../../store/cluster/index.ts';
import { COMMANDS, payloadBytes } from '../../store/commands/index.ts';
import { RECORD_BYTES } from '../../store/history/index.ts';
import type { Command } from '../../store/types.ts';
import type { Member, ProposalOptions, RequestOptions } from '../api/types.ts';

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

  /** Whether the command could take a store of this size over the quota. */
  isExceededBy(command: Command, sizeBytes: number): boolean {
    const growth = growthOf(command);
    return growth > 0 && sizeBytes + growth > this.#limitBytes;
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

/** The most that a command can add to the size. As in etcd, a transaction counts its larger branch. */
function growthOf(command: Command): number {
  if (command.kind === 'Put' || command.kind === 'Increment') return RECORD_BYTES + payloadBytes(command);
  if (command.kind === 'Txn') return Math.max(growthOfAll(command.success), growthOfAll(command.failure));
  if (command.kind === 'Replay' && COMMANDS.Replay.grows(command)) return payloadBytes(command);
  return command.kind === 'LeaseGrant' ? RECORD_BYTES : 0;
}

function growthOfAll(commands: readonly Command[]): number {
  let bytes = 0;
  for (const command of commands) bytes += growthOf(command);
  return bytes;
}
