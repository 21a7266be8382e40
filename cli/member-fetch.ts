/** The transport of the commands. It builds on `fetch`, so that Node.js's proxy settings and preloaded tracers apply. */
import { subscribe } from 'node:diagnostics_channel';
import { isBlockedPort, markAsUnsent } from '../client/calls/connection-errors.ts';
import { markAsShareable } from '../client/calls/shared-fetch.ts';
import type { ClientTls } from '../client/tls.ts';

/** The requests of this process. Only these events tell a timeout while connecting from a lost response. */
const requests = { created: 0, sent: 0 };
subscribe('undici:request:create', () => void requests.created++);
subscribe('undici:client:sendHeaders', () => void requests.sent++);

/** @param readTls reads the certificates for each connection; null for the defaults of Node.js */
export async function memberFetch(readTls: (() => ClientTls) | null): Promise<typeof fetch> {
  const send = readTls === null ? fetch : (await import('../client/tls.ts')).tlsFetch(readTls);
  let sendToAnyPort: typeof fetch | undefined;
  const sendToMember: typeof fetch = async (url, init) => {
    const { created, sent } = requests;
    try {
      return await send(url, init);
    } catch (error) {
      if (requests.created > created && requests.sent === sent) markAsUnsent(error);
      if (!isBlockedPort(error)) throw error;
      sendToAnyPort ??= (await import('../client/node/node-fetch.ts')).nodeFetch(readTls ?? {});
      return sendToAnyPort(url, init);
    }
  };
  return markAsShareable(sendToMember);
}
