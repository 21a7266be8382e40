/** Receives notifications for systemd. It needs Python, because Node has no Unix datagram sockets. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

/** Prints each datagram after the PID of its sender, which is what systemd checks. */
const RECEIVER = `
import socket, struct, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
s.bind(sys.argv[1].replace('@', '\\0'))
print('bound', flush=True)
while True:
    data, [(_, _, credentials)], _, _ = s.recvmsg(1024, 1024)
    print(struct.unpack('3i', credentials)[0], data.decode(), flush=True)
`;

/** `next` returns the next datagram as `PID TEXT`, or undefined after disposal. */
export async function listen(socket: string): Promise<AsyncDisposable & { next(): Promise<unknown> }> {
  const child = spawn('python3', ['-c', RECEIVER, socket], { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(child, 'close');
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const next = async (): Promise<unknown> => (await lines.next()).value;
  assert.equal(await next(), 'bound');
  return {
    next,
    [Symbol.asyncDispose]: async () => {
      child.kill();
      await ended;
    },
  };
}
