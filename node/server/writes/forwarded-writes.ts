/** Queues the writes that followers have forwarded to this leader, and responds to those that it refuses. */
import type { MemberId } from '../../raft/types.ts';
import type { ForwardedProposals, Network } from '../../transport/types.ts';
import type { ProposalRefusal } from '../api/observer.ts';

export type Forwarded = { readonly from: MemberId; readonly frame: ForwardedProposals };

export class ForwardedWrites {
  readonly #network: Network;
  /** The queued writes by sender, in round-robin order. */
  readonly #waiting = new Map<MemberId, ForwardedProposals[]>();
  #waitingBytes = 0;

  constructor(network: Network) {
    this.#network = network;
  }

  /** The number of members with queued writes. */
  get waitingMembers(): number {
    return this.#waiting.size;
  }

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  add({ from, frame }: Forwarded): void {
    const frames = this.#waiting.get(from);
    if (frames === undefined) this.#waiting.set(from, [frame]);
    else frames.push(frame);
    this.#waitingBytes += bytesOf(frame);
  }

  /** Takes the oldest writes of the next member in turn, or returns null if none are queued. */
  takeNext(): Forwarded | null {
    for (const [from, frames] of this.#waiting) {
      const frame = frames.shift()!;
      this.#waiting.delete(from);
      if (frames.length > 0) this.#waiting.set(from, frames);
      this.#waitingBytes -= bytesOf(frame);
      return { from, frame };
    }
    return null;
  }

  refuse(
    { from, frame }: Forwarded,
    reason: ProposalRefusal,
    refused: ForwardedProposals['proposals'] = frame.proposals,
  ): void {
    const sequences = refused.map(({ sequence }) => sequence);
    this.#network.send(from, { kind: 'ForwardRefused', term: frame.term, sequences, reason });
  }
}

function bytesOf({ proposals }: ForwardedProposals): number {
  let bytes = 0;
  for (const { data } of proposals) bytes += data.length;
  return bytes;
}
