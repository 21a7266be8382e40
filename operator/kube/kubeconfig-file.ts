/** Parses a kubeconfig file. Only the fields that Quorate uses are validated. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { parse } from 'yaml';
import type { ExecPlugin } from './exec-credential.ts';
import type { Impersonation } from './impersonation.ts';

export interface KubeconfigCluster {
  readonly name: string;
  readonly server: string;
  readonly caFile: string | undefined;
  readonly caData: string | undefined;
  readonly tlsServerName: string | undefined;
  readonly skipTlsVerify: boolean;
  readonly proxyUrl: string | undefined;
}

export interface KubeconfigUser {
  readonly name: string;
  readonly certFile?: string | undefined;
  readonly certData?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly keyData?: string | undefined;
  readonly token?: string | undefined;
  readonly tokenFile?: string | undefined;
  readonly username?: string | undefined;
  readonly hasAuthProvider: boolean;
  readonly exec: ExecPlugin | null;
  readonly impersonation: Impersonation;
  /** The directory of the kubeconfig that defines this user. */
  readonly directory: string;
}

export interface KubeconfigContext {
  readonly name: string;
  readonly cluster: string;
  readonly user: string | undefined;
  readonly namespace: string | undefined;
}

export interface KubeconfigFile {
  readonly contexts: readonly KubeconfigContext[];
  readonly clusters: readonly KubeconfigCluster[];
  readonly users: readonly KubeconfigUser[];
  readonly currentContext: string | null;
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * Resolves paths against the file's directory.
 *
 * @throws Error that names the file, with the underlying error as its cause
 */
export async function readKubeconfigFile(file: string): Promise<KubeconfigFile> {
  const directory = path.dirname(file);
  const pathIn = (fields: Fields, name: string): string | undefined => {
    const given = textIn(fields, name);
    return given === undefined ? undefined : path.resolve(directory, given);
  };
  try {
    const content = ((parse(await readFile(file, 'utf8')) as unknown) ?? {}) as Fields;
    return {
      contexts: entriesOf(content, 'contexts', 'context').map(({ name, fields }, index) => ({
        name,
        cluster: wanted(textIn(fields, 'cluster'), `contexts[${index}].context.cluster`),
        user: textIn(fields, 'user'),
        namespace: textIn(fields, 'namespace'),
      })),
      clusters: entriesOf(content, 'clusters', 'cluster').map(({ name, fields }, index) => ({
        name,
        server: wanted(textIn(fields, 'server'), `clusters[${index}].cluster.server`).replace(/\/$/, ''),
        caFile: pathIn(fields, 'certificate-authority'),
        caData: textIn(fields, 'certificate-authority-data'),
        tlsServerName: textIn(fields, 'tls-server-name'),
        skipTlsVerify: fields['insecure-skip-tls-verify'] === true,
        proxyUrl: textIn(fields, 'proxy-url'),
      })),
      users: entriesOf(content, 'users', 'user').map(({ name, fields }) => ({
        name,
        certFile: pathIn(fields, 'client-certificate'),
        certData: textIn(fields, 'client-certificate-data'),
        keyFile: pathIn(fields, 'client-key'),
        keyData: textIn(fields, 'client-key-data'),
        token: textIn(fields, 'token'),
        tokenFile: pathIn(fields, 'tokenFile'),
        username: textIn(fields, 'username'),
        hasAuthProvider: Boolean(fields['auth-provider']),
        exec: (fields['exec'] as ExecPlugin | undefined) ?? null,
        impersonation: fields as Impersonation,
        directory,
      })),
      currentContext: textIn(content, 'current-context') ?? null,
    };
  } catch (error) {
    throw new Error(`kubeconfig ${file}: ${(error as Error).message}`, { cause: error });
  }
}

/** The entries of a list such as `clusters`. Each has a name, and its fields are under `inner`. */
function entriesOf(
  content: Fields,
  list: string,
  inner: string,
): readonly { readonly name: string; readonly fields: Fields }[] {
  const entries = content[list];
  if (!Array.isArray(entries)) return [];
  return entries.map((entry: Fields | null, index) => ({
    name: wanted(textIn(entry ?? {}, 'name'), `${list}[${index}].name`),
    fields: (entry?.[inner] ?? {}) as Fields,
  }));
}

/** An empty string counts as absent, as in kubectl. */
function textIn(fields: Fields, name: string): string | undefined {
  const value = fields[name];
  return typeof value === 'string' && value !== '' ? value : undefined;
}

function wanted(value: string | undefined, place: string): string {
  if (value === undefined) throw new Error(`${place} is missing`);
  return value;
}
