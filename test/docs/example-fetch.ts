/**
 * Preloaded into an example, so that a test can inject a fault at a known step. The response to HELD_REQUEST is held
 * until the process receives SIGUSR2. Requests to the examples' fictional hosts succeed without being sent.
 */
import { once } from 'node:events';

const { fetch } = globalThis;
const heldRequest = process.env['HELD_REQUEST'];
const released = once(process, 'SIGUSR2');

globalThis.fetch = async (input, init) => {
  const { hostname, pathname } = new URL(input as string);
  const response = hostname === '127.0.0.1' ? await fetch(input, init) : new Response();
  if (!heldRequest || !`${init?.method} ${decodeURIComponent(pathname)}`.startsWith(heldRequest)) return response;
  const body = await response.arrayBuffer();
  console.log('request held');
  // Unlike a socket, a signal listener does not keep the process alive.
  const keepAlive = setInterval(() => {}, 1000);
  await released;
  clearInterval(keepAlive);
  return new Response(body, response);
};
