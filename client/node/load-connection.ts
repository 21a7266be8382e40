/** Turns a connection file into the options of a client. */
import { createSecureContext } from 'node:tls';
import type { ClientOptions } from '../options.ts';
import type { ClientTls } from '../tls.ts';
import { ConnectionFileError, readConnectionFile } from './connection-file.ts';
import { nodeFetch } from './node-fetch.ts';
import { NotUtf8, readText } from './read-text.ts';

export type Connection = Pick<ClientOptions, 'endpoints' | 'fetch' | 'user' | 'password' | 'token'>;

/**
 * Reads a connection file, such as one from `quorate cert user`. Pass the result to `createClient`.
 *
 * The certificates are read again for each new connection, and a password or token for each login, so the application
 * needs no restart after a renewal.
 *
 * @throws an error that names the file, if it or a file that it names is unusable
 */
export function loadConnection(file: string): Connection {
  const { endpoints, ca, cert, key, user, passwordFile, tokenFile } = readConnectionFile(file);
  const readTls = (): ClientTls => ({ ca: readPem(ca), cert: readPem(cert), key: readPem(key) });
  const password = passwordFile === undefined ? undefined : () => readText(passwordFile).replace(/\r?\n$/, '');
  // A member's token file can hold several tokens, with the newest first.
  const token = tokenFile === undefined ? undefined : () => readText(tokenFile).split('\n')[0]!.trim();
  try {
    // A bad file would later look like an unreachable member.
    createSecureContext(readTls());
    password?.();
    token?.();
  } catch (error) {
    const { message, syscall } = error as NodeJS.ErrnoException;
    const why =
      syscall === undefined && !(error instanceof NotUtf8)
        ? `"cert" and "key" must be a certificate and its key, in PEM (${message})`
        : message;
    throw new ConnectionFileError(file, why, error);
  }
  return { endpoints, fetch: nodeFetch(readTls), user, password, token };
}

function readPem(file: string | undefined): string | undefined {
  return file && readText(file, false);
}
