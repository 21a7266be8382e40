/**
 * systemd's notification protocol, for units with `Type=notify`. By default, systemd accepts a notification only from
 * the unit's main process, so running `systemd-notify` would not work. Node.js has no Unix datagram sockets, so this
 * module calls libc.
 */

import { endianness } from 'node:os';
import type { Log } from '../runtime/log.ts';
import { loadFfi } from './ffi.ts';

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const MSG_DONTWAIT = 0x40;
const MAX_PATH_BYTES = 108;
/** systemd ignores a message above 4 KiB. */
const MAX_STATUS_CHARACTERS = 1000;
const UPDATE_INTERVAL_MS = 1000;

/**
 * Keeps systemd informed, if it has asked for notifications. A message that fails is sent again, because systemd's
 * socket can be full during a boot, and a unit without a start timeout would wait for the lost message forever.
 */
export class SystemdNotifier {
  readonly #socket = process.env['NOTIFY_SOCKET'];
  readonly #log: Log;
  readonly #describe: (() => string) | undefined;
  #isReady = false;
  #lastSent = '';
  #hasFailed = false;

  /** @param describe returns the text for `systemctl status` */
  constructor(log: Log, describe?: () => string) {
    this.#log = log;
    this.#describe = describe;
    if (!this.#socket) return;
    setInterval(() => this.#update(), UPDATE_INTERVAL_MS).unref();
    this.#update();
  }

  reportReady(): void {
    this.#isReady = true;
    this.#update();
  }

  #update(): void {
    if (!this.#socket) return;
    // A newline would start another assignment.
    const status = this.#describe?.().replaceAll('\n', ' ').slice(0, MAX_STATUS_CHARACTERS);
    const message = [this.#isReady ? 'READY=1' : [], status === undefined ? [] : `STATUS=${status}`].flat().join('\n');
    if (message === this.#lastSent) return;
    this.#lastSent = message;
    notifySystemd(this.#socket, message).catch((error: Error) => {
      this.#lastSent = '';
      if (!this.#hasFailed) this.#log('error', 'systemd_not_notified', { why: error.message });
      this.#hasFailed = true;
    });
  }
}

/**
 * @param socket the value of NOTIFY_SOCKET: a path, or an abstract name that starts with `@`
 * @throws Error if the message was not sent
 */
export async function notifySystemd(socket: string, message: string): Promise<void> {
  const address = socketAddress(socket);
  const { lib, functions } = loadFfi().dlopen(null, {
    socket: { arguments: ['i32', 'i32', 'i32'], return: 'i32' },
    sendto: { arguments: ['i32', 'buffer', 'u64', 'i32', 'buffer', 'u32'], return: 'i64' },
    close: { arguments: ['i32'], return: 'i32' },
  });
  try {
    const descriptor = functions.socket(AF_UNIX, SOCK_DGRAM, 0);
    if (descriptor < 0) throw new Error('cannot create a Unix socket');
    const bytes = Buffer.from(message);
    const sent = functions.sendto(descriptor, bytes, BigInt(bytes.length), MSG_DONTWAIT, address, address.length);
    functions.close(descriptor);
    if (sent < 0) throw new Error(`cannot send to NOTIFY_SOCKET ${socket}: check that it exists and is writable`);
  } finally {
    lib.close();
  }
}

/** A `struct sockaddr_un` without padding, which would become part of an abstract name. */
function socketAddress(socket: string): Buffer {
  const path = Buffer.from(socket.replace(/^@/, '\0'));
  if (!/^[/@]/.test(socket) || path.length > MAX_PATH_BYTES) {
    throw new Error(`NOTIFY_SOCKET ${socket} is not the address of a Unix socket`);
  }
  return Buffer.concat([Buffer.from(endianness() === 'LE' ? [AF_UNIX, 0] : [0, AF_UNIX]), path]);
}
