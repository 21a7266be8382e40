/** `quorate/client/node` (Node.js only): a fast transport, and connection files. */
export type { ClientTls } from '../tls.ts';
export { type Connection, loadConnection } from './load-connection.ts';
export { nodeFetch } from './node-fetch.ts';
