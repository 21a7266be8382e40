/** Maintains the outgoing stream to a peer, reconnecting with backoff. */

import { backoffMs } from '../../../platform/runtime/backoff.ts';
import type { Timer } from '../../../platform/runtime/clock.ts';
import { addressRemedy } from '../address.ts';
import type { Connection, ConnectionEnd, Traffic } from '../connections/connection.ts';
import { type DialAttempt, type DialHandler, dial } from '../connections/dial.ts';
import type { TcpNetworkOptions } from '../options.ts';
import type { Claim, Hello, Peer, RefusedHandshake } from '../types.ts';
import { ProtocolError } from '../wire/protocol-error.ts';
import { afterFailure, type DialOrder, dialOrderOf, takeAddress, withAdvertised } from './dial-order.ts';
import { UrgentSender } from './urgent-sender.ts';

export type OutgoingHandler = {
  claim(): Claim | undefined;
  /** Whether the peer is connected to this member, and has said that it listens without TLS. */
  asksForPlaintext(): boolean;
  connected(hello: Hello): void;
  disconnected(end: ConnectionEnd): void;
  refused(refusal: RefusedHandshake): void;
};

type State =
  | { readonly kind: 'Waiting'; readonly attempt: Timer }
  | { readonly kind: 'Dialing'; readonly attempt: DialAttempt }
  | {
      readonly kind: 'Connected';
      readonly connection: Connection;
      readonly hello: Hello;
      readonly urgentSender: UrgentSender | null;
    }
  | { readonly kind: 'Stopped' };

/** A reason can contain text from the peer, so the set of logged failures starts again at this size. */
const MAX_LOGGED_FAILURES = 64;

export class OutgoingStream {
  readonly #options: TcpNetworkOptions;
  readonly #own: Hello;
  readonly #traffic: Traffic;
  readonly #handler: OutgoingHandler;
  #peer: Peer;
  #failures = 0;
  #state: State;
  #order: DialOrder;
  /** The address at which the peer last responded. */
  address: string;
  /** Whether a member without a TLS listener takes the peer to have one. Each failed handshake reverses this. */
  #expectsTls = false;
  /** The addresses and reasons that were logged during this outage, so that a long one does not fill the log. */
  readonly #loggedFailures = new Set<string>();

  constructor(options: TcpNetworkOptions, own: Hello, peer: Peer, traffic: Traffic, handler: OutgoingHandler) {
    this.#options = options;
    this.#own = own;
    this.#peer = peer;
    this.#traffic = traffic;
    this.#handler = handler;
    this.#order = dialOrderOf(peer);
    this.address = peer.address;
    this.#state = this.#dial();
  }

  /** The current connection; null while disconnected. */
  get connection(): Connection | null {
    return this.#state.kind === 'Connected' ? this.#state.connection : null;
  }

  /** Null while disconnected, and if the peer does not accept urgent connections. */
  get urgentSender(): UrgentSender | null {
    return this.#state.kind === 'Connected' ? this.#state.urgentSender : null;
  }

  /**
   * While a cluster changes to TLS, its members differ. A member with TLS never falls back to plaintext after a failure,
   * which anyone on the network could cause. The peer must ask for it, over TLS.
   */
  get usesTls(): boolean {
    if (this.#options.tls === null || this.#handler.asksForPlaintext()) return false;
    return !this.#options.isPlaintext || this.#expectsTls;
  }

  /** The hello of the process at the other end, while connected. */
  get reached(): Hello | undefined {
    return this.#state.kind === 'Connected' ? this.#state.hello : undefined;
  }

  /**
   * Reconnects immediately, because the peer has just connected to this member. A restarted pod connects before its DNS
   * name resolves to its new address everywhere, so the first attempt uses the source address of that connection. If
   * the peer is behind NAT, that attempt fails and the next one uses the peer's name.
   *
   * @param advertised the address that the peer advertises, which differs from the listed address if the peer has moved
   */
  reconnectNow(calledFrom: string | null, advertised: string): void {
    const state = this.#state;
    this.#noteAdvertised(advertised);
    this.#order = { ...this.#order, isUnlistedNext: true };
    const keepsAttempt = state.kind === 'Dialing' && (!state.attempt.isConnecting || calledFrom === null);
    if (!keepsAttempt) this.#redial(calledFrom);
  }

  /**
   * Uses the peer's new addresses from the next attempt on. A working stream stays, as in etcd: the peer may move only
   * at its next restart, or the address may be mistyped.
   *
   * @param advertised null if the peer is not connected
   */
  changeAddress(peer: Peer, advertised: string | null): void {
    this.#peer = peer;
    this.#order = dialOrderOf(peer);
    if (advertised !== null) this.#noteAdvertised(advertised);
    if (this.#state.kind === 'Connected') return;
    this.address = peer.address;
    this.#failures = 0;
    this.#loggedFailures.clear();
    this.#redial(null);
  }

  /** Resolves when the connection is closed. */
  async stop(reason: string, refusal: RefusedHandshake | null): Promise<void> {
    const state = this.#state;
    this.#state = { kind: 'Stopped' };
    if ('attempt' in state) state.attempt.cancel();
    if (state.kind !== 'Connected') return;
    state.urgentSender?.close();
    state.connection.close({ reason, refusal });
    await state.connection.closed;
  }

  /** Replaces the scheduled or running attempt, if there is one. */
  #redial(calledFrom: string | null): void {
    if (!('attempt' in this.#state)) return;
    this.#state.attempt.cancel();
    this.#state = this.#dial(calledFrom);
  }

  #dial(calledFrom: string | null = null): State {
    const [address, later] = takeAddress(this.#order);
    this.#order = later;
    const handler: DialHandler = {
      connected: (connection, hello) => {
        this.address = address;
        // Reuse the stream's IP address, because the peer's name may not resolve to it yet.
        const dialUrgent = (urgentHandler: DialHandler): DialAttempt =>
          dial(
            this.#options,
            this.#own,
            { ...peer, claim: undefined },
            'Express',
            urgentHandler,
            connection.remoteHost,
          );
        const urgentSender = new UrgentSender(dialUrgent, this.#traffic);
        this.#connected(connection, hello, urgentSender);
      },
      failed: (reason, refusal, wasReached) => {
        this.#logOnce(address, reason);
        this.#order = afterFailure(this.#order, address);
        if (wasReached && refusal === null) this.#expectsTls = !peer.usesTls;
        this.#state = this.#wait();
        if (refusal !== null) this.#handler.refused(refusal);
      },
    };
    const peer = { ...this.#peer, address, usesTls: this.usesTls, claim: this.#handler.claim() };
    return { kind: 'Dialing', attempt: dial(this.#options, this.#own, peer, 'Stream', handler, calledFrom) };
  }

  #noteAdvertised(advertised: string): void {
    const known = this.#order.unlisted;
    this.#order = withAdvertised(this.#order, advertised);
    if (this.#order.unlisted === null || advertised === known) return;
    const { id, address } = this.#peer;
    this.#options.log('warn', 'peer_address_differs', {
      peer: id,
      listed: address,
      says: advertised,
      remedy: addressRemedy(this.#peer.etcdId ?? id.toString(16), advertised),
    });
  }

  #wait(): State {
    const delayMs = backoffMs(this.#options.reconnect, ++this.#failures, this.#options.random);
    const attempt = this.#options.clock.after(delayMs, () => {
      this.#state = this.#dial();
    });
    return { kind: 'Waiting', attempt };
  }

  #connected(connection: Connection, hello: Hello, urgentSender: UrgentSender | null): void {
    const { clock, log, reconnect } = this.#options;
    const sinceMs = clock.nowMs();
    this.#state = { kind: 'Connected', connection, hello, urgentSender };
    this.#loggedFailures.clear();
    log('info', 'peer_connected', { peer: this.#peer.id, address: this.address });
    connection.established(
      {
        frame: (body) => {
          throw new ProtocolError(`received a frame of type ${body[0]} on a send-only stream`);
        },
        ended: (end) => {
          // Reset the backoff only after a long-lived connection. Two processes with the same identity displace each
          // other's streams, and would otherwise do so in a tight loop.
          if (clock.nowMs() - sinceMs >= reconnect.maxMs) this.#failures = 0;
          urgentSender?.close();
          this.#logOnce(this.address, end.reason);
          this.#state = this.#wait();
          this.#handler.disconnected(end);
        },
      },
      this.#traffic,
      true,
    );
    this.#handler.connected(hello);
  }

  #logOnce(address: string, reason: string): void {
    const failure = `${address} ${reason}`;
    if (this.#loggedFailures.has(failure)) return;
    if (this.#loggedFailures.size === MAX_LOGGED_FAILURES) this.#loggedFailures.clear();
    this.#loggedFailures.add(failure);
    this.#options.log('warn', 'peer_not_connected', { peer: this.#peer.id, address, reason });
  }
}
