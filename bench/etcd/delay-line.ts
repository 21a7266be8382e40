/** A long wire on loopback: bytes arrive later and in order, and none waits for those before it to arrive. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

export type DelayLine = { readonly close: () => void };

/** Takes connections at `port` and passes them on to `target`, both on 127.0.0.1. The delay is that of each way. */
export async function openDelayLine(port: number, target: number, delayMs: number): Promise<DelayLine> {
  const pass = (from: Socket, to: Socket): void => {
    from.on('data', (chunk) => setTimeout(() => to.write(chunk), delayMs));
    from.on('close', () => setTimeout(() => to.destroy(), delayMs));
    // The other end hears of it by the close that follows.
    from.on('error', () => {});
  };
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: target, host: '127.0.0.1', noDelay: true });
    pass(near, far);
    pass(far, near);
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return { close: () => void server.close() };
}
