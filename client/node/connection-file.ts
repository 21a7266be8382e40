/** Reads a connection file: JSON that names a cluster's endpoints, its CA and a client's credentials. */
import { dirname, resolve } from 'node:path';
import { readText } from './read-text.ts';

/** All paths are absolute. */
export type ConnectionFile = {
  readonly endpoints: readonly string[];
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
  readonly user: string | undefined;
  readonly passwordFile: string | undefined;
  readonly tokenFile: string | undefined;
};

export class ConnectionFileError extends Error {
  constructor(file: string, why: string, cause?: unknown) {
    super(`cannot use the connection file ${file}: ${why}`, { cause });
    this.name = 'ConnectionFileError';
  }
}

/** Each field has the name of the CLI's flag. */
const FIELDS = ['endpoints', 'ca', 'cert', 'key', 'user', 'password-file', 'token-file'];

const READ_FAILURES: Readonly<Record<string, string>> = {
  ENOENT: 'no such file: check the path',
  EACCES: 'permission denied: fix the file permissions, or run as a user with access',
  EISDIR: 'it is a directory: name the connection.json in it',
};

/** @throws ConnectionFileError */
export function readConnectionFile(file: string): ConnectionFile {
  const invalid = (why: string): Error => new ConnectionFileError(file, why);
  const fields = readFields(file);
  const unknown = Object.keys(fields).find((name) => !FIELDS.includes(name));
  if (unknown !== undefined)
    throw invalid(`unknown field ${JSON.stringify(unknown)}; the fields are ${FIELDS.join(', ')}`);
  const textOf = (name: string): string | undefined => {
    const value = fields[name];
    if (value === undefined || (typeof value === 'string' && value !== '')) return value;
    throw invalid(`"${name}" must be a string that is not empty`);
  };
  const pathOf = (name: string): string | undefined => {
    const path = textOf(name);
    return path === undefined ? undefined : resolve(dirname(file), path);
  };
  const { endpoints } = fields;
  if (!Array.isArray(endpoints) || endpoints.length === 0 || !endpoints.every(isEndpoint))
    throw invalid('"endpoints" must be a list of URLs without a path, such as ["https://10.0.0.1:2379"]');
  const connection = {
    endpoints,
    ca: pathOf('ca'),
    cert: pathOf('cert'),
    key: pathOf('key'),
    user: textOf('user'),
    passwordFile: pathOf('password-file'),
    tokenFile: pathOf('token-file'),
  };
  const { cert, key, user, passwordFile, tokenFile } = connection;
  if ((cert === undefined) !== (key === undefined)) throw invalid('"cert" and "key" must be used together');
  if (passwordFile !== undefined && user === undefined) throw invalid('"password-file" requires "user"');
  if (tokenFile !== undefined && user !== undefined) throw invalid('"user" and "token-file" exclude each other');
  return connection;
}

function readFields(file: string): Readonly<Record<string, unknown>> {
  let fields: unknown;
  try {
    fields = JSON.parse(readText(file));
  } catch (error) {
    if (!(error instanceof SyntaxError)) {
      const { code = '', message } = error as NodeJS.ErrnoException;
      throw new ConnectionFileError(file, READ_FAILURES[code] ?? message, error);
    }
    // The parser's message can quote the file, which may be a key or a password that was named by mistake.
    const [position = ''] = / \(line \d+ column \d+\)$/.exec(error.message) ?? [];
    throw new ConnectionFileError(file, `it is not JSON${position}: use UTF-8, without comments or trailing commas`);
  }
  if (typeof fields === 'object' && fields !== null && !Array.isArray(fields)) return fields as Record<string, unknown>;
  throw new ConnectionFileError(file, 'it must be a JSON object, such as {"endpoints": ["https://10.0.0.1:2379"]}');
}

function isEndpoint(value: unknown): value is string {
  return typeof value === 'string' && /^https?:\/\/[^/@\s]+\/?$/.test(value) && URL.canParse(value);
}
