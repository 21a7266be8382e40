/** The credentials for the source of `quorate follow`, which are separate from those for the standby. */
import { access } from 'node:fs/promises';
import { join } from 'node:path';
import { type Command, Option } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';
import type { SourceCredentials } from '../../standby/grpc/grpc-source.ts';
import { type ConnectionOptions, readToken } from '../connection.ts';
import { askPassword, readPassword } from '../password.ts';
import { readDocument } from '../terminal/input.ts';
import { parseUser, type User } from '../terminal/values.ts';

export type SourceAccessOptions = {
  sourceUser?: User;
  sourcePasswordFile?: string;
  sourceTokenFile?: string;
  sourceCa?: string;
  sourceCert?: string;
  sourceKey?: string;
  sourceCredentials?: string;
};

export type SourceAccess = {
  readonly user: { readonly name: string; readonly password: string } | null;
  readonly tokenFile: string | undefined;
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
};

export function addSourceOptions(command: Command): void {
  const options = [
    new Option('--source-user <NAME[:PASSWORD]>', 'user with the root role on the source').argParser(parseUser),
    new Option('--source-password-file <FILE>', "file with that user's password"),
    new Option('--source-token-file <FILE>', 'file with the admin token, if the source is a Quorate cluster'),
    new Option('--source-ca <FILE>', 'CA certificates to trust for https (PEM)'),
    new Option('--source-cert <FILE>', 'client certificate (PEM)'),
    new Option('--source-key <FILE>', 'private key of the client certificate (PEM)'),
    new Option(
      '--source-credentials <DIR>',
      'directory, such as a mounted Secret, with any of: username, password, token, ca.crt, tls.crt, tls.key',
    ),
  ];
  for (const option of options) command.addOption(option.helpGroup('Connection to the source:'));
}

/** Flags take precedence over the files in the credentials directory. */
export async function sourceAccessOf(options: SourceAccessOptions): Promise<SourceAccess> {
  const { sourceCredentials: directory } = options;
  const fileOf = async (typed: string | undefined, name: string): Promise<string | undefined> => {
    if (typed !== undefined || directory === undefined) return typed;
    const path = join(directory, name);
    return access(path).then(
      () => path,
      () => undefined,
    );
  };
  if (directory !== undefined)
    await access(directory).catch(() => Promise.reject(new UserError(`cannot read ${directory}`)));
  const [cert, key] = [await fileOf(options.sourceCert, 'tls.crt'), await fileOf(options.sourceKey, 'tls.key')];
  if ((cert === undefined) !== (key === undefined))
    throw new UserError('--source-cert and --source-key must be used together', 2);
  const nameFile = await fileOf(undefined, 'username');
  const user =
    options.sourceUser ??
    (nameFile === undefined ? null : { name: (await readDocument(nameFile)).trim(), password: null });
  const passwordFile = await fileOf(options.sourcePasswordFile, 'password');
  return {
    user:
      user === null
        ? null
        : { name: user.name, password: user.password ?? (await passwordOf(user.name, passwordFile)) },
    tokenFile: await fileOf(options.sourceTokenFile, 'token'),
    ca: await fileOf(options.sourceCa, 'ca.crt'),
    cert,
    key,
  };
}

/** The credentials for the etcd API. */
export async function credentialsOf({ tokenFile, ca, cert, key }: SourceAccess): Promise<SourceCredentials> {
  return {
    tls: {
      ...(ca === undefined ? {} : { ca: await readDocument(ca) }),
      ...(cert === undefined ? {} : { cert: await readDocument(cert) }),
      ...(key === undefined ? {} : { key: await readDocument(key) }),
    },
    adminToken: tokenFile === undefined ? null : await readToken(tokenFile),
  };
}

/** The connection options for the HTTP API of a Quorate source. */
export function connectionTo(
  endpoints: readonly string[],
  timeout: number,
  { user, tokenFile, ca, cert, key }: SourceAccess,
): ConnectionOptions {
  return {
    endpoints: [...endpoints],
    timeout,
    ...(user === null ? {} : { user }),
    ...(tokenFile === undefined ? {} : { tokenFile }),
    ...(ca === undefined ? {} : { ca }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
  };
}

function passwordOf(name: string, file: string | undefined): Promise<string> {
  if (file !== undefined) return readPassword(file);
  return askPassword(`password for ${name} on the source`, 'use --source-password-file');
}
