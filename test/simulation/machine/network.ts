/**
 * The simulated network: a `Network` for each process, and controls to partition, delay and reset links.
 *
 * A stream is ordered, like a TCP connection. A blocked link holds data until it heals or one side times out, and a
 * reset drops all data in flight. In harsh runs, Raft frames are also dropped, duplicated and reordered, which the Raft
 * core must tolerate. Of all other frames, only urgent ones can overtake, on a congested link.
 */
import type { Hello, Network, PeerFrame } from '../../../node/transport/types.ts';
import { Endpoint, type EndpointNetwork } from './endpoint.ts';
import type { Life } from './life.ts';
import { Links } from './links.ts';
import type { SnapshotTransfer } from './snapshot-transfer.ts';

/** Called for every frame submitted for sending. */
export type FrameWatcher = (from: Hello, to: number, frame: PeerFrame) => void;

export class SimulatedNetwork extends Links implements EndpointNetwork {
  watcher: FrameWatcher = () => {};
  /** Called when a member accepts a handshake. */
  onAccepted: (acceptor: Hello, caller: Hello) => void = () => {};
  /** Called after a frame is sent. It may immediately kill or pause either process. */
  onSent: (from: string, to: string, frame: PeerFrame) => void = () => {};
  readonly #endpoints = new Map<string, Endpoint>();
  readonly #transfers = new Set<SnapshotTransfer>();

  /** The network as one process sees it. */
  join(life: Life, address: string): Network {
    const endpoint = new Endpoint(this, life, address);
    this.#endpoints.set(address, endpoint);
    return endpoint;
  }

  at(address: string): Endpoint | undefined {
    return this.#endpoints.get(address);
  }

  /** Partitions two addresses and resets their connections. */
  cut(one: string, other: string): void {
    this.block(one, other);
    this.block(other, one);
    this.reset(one, other);
  }

  override unblock(from: string, to: string): void {
    super.unblock(from, to);
    for (const endpoint of this.#endpoints.values()) endpoint.linkHealed();
  }

  override unblockAll(): void {
    super.unblockAll();
    for (const endpoint of this.#endpoints.values()) endpoint.linkHealed();
  }

  /**
   * Resets the connections between two addresses. Each side notices independently, possibly much later than the other.
   */
  reset(one: string, other: string): void {
    this.#endpoints.get(one)?.breakStreamsTo(other);
    this.#endpoints.get(other)?.breakStreamsTo(one);
    for (const transfer of this.#transfers) if (transfer.isBetween(one, other)) transfer.cut('connection reset');
  }

  /** Powers off a machine without closing its connections. Its peers must detect the failure themselves. */
  losePower(address: string): void {
    const endpoint = this.#endpoints.get(address);
    this.#endpoints.delete(address);
    endpoint?.vanish();
    this.#cutTransfersOf(address);
  }

  /** Ends a process; its kernel closes the connections. */
  loseProcess(address: string): void {
    const endpoint = this.#endpoints.get(address);
    this.#endpoints.delete(address);
    endpoint?.closedByKernel();
    this.#cutTransfersOf(address);
  }

  begin(transfer: SnapshotTransfer): void {
    this.#transfers.add(transfer);
  }

  end(transfer: SnapshotTransfer): void {
    this.#transfers.delete(transfer);
  }

  leave(endpoint: Endpoint): void {
    if (this.#endpoints.get(endpoint.address) === endpoint) this.#endpoints.delete(endpoint.address);
  }

  #cutTransfersOf(address: string): void {
    for (const transfer of this.#transfers) if (transfer.touches(address)) transfer.cut('peer is gone');
  }
}
