/** Maintains the outgoing stream to a peer, reconnecting with backoff. */

import { backoffMs } from '../runtime/backoff.ts';
import { addressRemedy, isSameAddress } from './address.ts';
import type { Connection, ConnectionEnd, Traffic } from './connection.ts';
import { type DialAttempt, type DialHandler, dial } from './dial.ts';
import { ExpressSender } from './express-sender.ts';
import { EXPRESS_FORMAT } from './messages.ts';
import type { TcpNetworkOptions } from './options.ts';
import { ProtocolError } from './protocol-error.ts';
import type { Claim, Hello, Peer, RefusedHandshake } from './types.ts';

export type OutgoingHandler = {
  claim(): Claim | undefined;
  /** Whether the peer is connected to this member, and has said that it listens without TLS. */
  asksForPlaintext(): boolean;
  connected(hello: Hello): void;
  disconnected(end: ConnectionEnd): void;
  refused(refusal: RefusedHandshake): void;
};

type State =
  | { readonly kind: 'Waiting'; readonly timer: { cancel(): void } }
  | { readonly kind: 'Dialing'; readonly attempt: DialAttempt }
  | {
      readonly kind: 'Connected';
      readonly connection: Connection;
      readonly hello: Hello;
      readonly express: ExpressSender | null;
    }
  | { readonly kind: 'Stopped' };

export class OutgoingStream {
  readonly #options: TcpNetworkOptions;
  readonly #own: Hello;
  readonly #traffic: Traffic;
  readonly #handler: OutgoingHandler;
  #peer: Peer;
  #failures = 0;
  #state: State;
  /** The address that the peer advertises, if it differs from the listed one. Attempts alternate between the two. */
  #otherAddress: string | null = null;
  #isOtherNext = false;
  /** The listed addresses, beginning with the one to try next. */
  #listed: string[];
  /** The address at which the peer last responded. */
  address: string;
  /** Whether a member without a TLS listener takes the peer to have one. Each failed handshake reverses this. */
  #expectsTls = false;
  /** The last logged reason with and without TLS, so that a long outage does not fill the log. */
  readonly #loggedReasons = new Map<boolean, string>();

  constructor(options: TcpNetworkOptions, own: Hello, peer: Peer, traffic: Traffic, handler: OutgoingHandler) {
    this.#options = options;
    this.#own = own;
    this.#peer = peer;
    this.#traffic = traffic;
    this.#handler = handler;
    this.#listed = listedAddressesOf(peer);
    this.address = peer.address;
    this.#state = this.#dial();
  }

  /** The current connection; null while disconnected. */
  get connection(): Connection | null {
    return this.#state.kind === 'Connected' ? this.#state.connection : null;
  }

  /** Null while disconnected, and if the peer does not accept express connections. */
  get express(): ExpressSender | null {
    return this.#state.kind === 'Connected' ? this.#state.express : null;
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
    this.#isOtherNext = true;
    if (state.kind === 'Waiting') state.timer.cancel();
    else if (state.kind === 'Dialing' && state.attempt.isConnecting && calledFrom !== null) state.attempt.cancel();
    else return;
    this.#state = this.#dial(calledFrom);
  }

  /**
   * Uses the peer's new addresses from the next attempt on. A working stream stays, as in etcd: the peer may move only
   * at its next restart, or the address may be mistyped.
   *
   * @param advertised null if the peer is not connected
   */
  changeAddress(peer: Peer, advertised: string | null): void {
    const state = this.#state;
    this.#peer = peer;
    this.#listed = listedAddressesOf(peer);
    this.#otherAddress = null;
    if (advertised !== null) this.#noteAdvertised(advertised);
    if (state.kind === 'Waiting') state.timer.cancel();
    else if (state.kind === 'Dialing') state.attempt.cancel();
    else return;
    this.address = peer.address;
    this.#failures = 0;
    this.#loggedReasons.clear();
    this.#state = this.#dial();
  }

  /** Resolves when the connection is closed. */
  async stop(reason: string, refusal: RefusedHandshake | null): Promise<void> {
    const state = this.#state;
    this.#state = { kind: 'Stopped' };
    if (state.kind === 'Waiting') state.timer.cancel();
    if (state.kind === 'Dialing') state.attempt.cancel();
    if (state.kind !== 'Connected') return;
    state.express?.close();
    state.connection.close({ reason, refusal });
    await state.connection.closed;
  }

  #dial(calledFrom: string | null = null): State {
    const handler: DialHandler = {
      connected: (connection, hello) => {
        this.address = address;
        // Reuse the stream's IP address, because the peer's name may not resolve to it yet.
        const dialExpress = (expressHandler: DialHandler): DialAttempt =>
          dial(
            this.#options,
            this.#own,
            { ...peer, claim: undefined },
            'Express',
            expressHandler,
            connection.remoteHost,
          );
        const express = hello.messageFormat >= EXPRESS_FORMAT ? new ExpressSender(dialExpress, this.#traffic) : null;
        this.#connected(connection, hello, express);
      },
      failed: (reason, refusal, wasReached) => {
        if (address === this.#peer.address || !this.#listed.includes(address)) this.#logOnce(reason);
        if (address === this.#listed[0]) this.#listed.push(this.#listed.shift()!);
        if (wasReached && refusal === null) this.#expectsTls = !peer.usesTls;
        this.#state = this.#wait();
        if (refusal !== null) this.#handler.refused(refusal);
      },
    };
    const address = (this.#isOtherNext ? this.#otherAddress : null) ?? this.#listed[0]!;
    this.#isOtherNext = !this.#isOtherNext;
    const peer = { ...this.#peer, address, usesTls: this.usesTls, claim: this.#handler.claim() };
    return { kind: 'Dialing', attempt: dial(this.#options, this.#own, peer, 'Stream', handler, calledFrom) };
  }

  #noteAdvertised(advertised: string): void {
    if (this.#listed.some((listed) => isSameAddress(listed, advertised))) this.#otherAddress = null;
    else if (advertised !== this.#otherAddress) this.#noticeMove(advertised);
  }

  #noticeMove(advertised: string): void {
    this.#otherAddress = advertised;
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
    const timer = this.#options.clock.after(delayMs, () => {
      this.#state = this.#dial();
    });
    return { kind: 'Waiting', timer };
  }

  #connected(connection: Connection, hello: Hello, express: ExpressSender | null): void {
    const { clock, log, reconnect } = this.#options;
    const sinceMs = clock.nowMs();
    this.#state = { kind: 'Connected', connection, hello, express };
    connection.messageFormat = hello.messageFormat;
    this.#loggedReasons.clear();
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
          express?.close();
          this.#logOnce(end.reason);
          this.#state = this.#wait();
          this.#handler.disconnected(end);
        },
      },
      this.#traffic,
      true,
    );
    this.#handler.connected(hello);
  }

  #logOnce(reason: string): void {
    if (reason === this.#loggedReasons.get(this.usesTls)) return;
    this.#loggedReasons.set(this.usesTls, reason);
    this.#options.log('warn', 'peer_not_connected', { peer: this.#peer.id, address: this.#peer.address, reason });
  }
}

function listedAddressesOf({ address, otherAddresses = [] }: Peer): string[] {
  return [address, ...otherAddresses];
}
