/**
 * Reads one kubeconfig file. client-node validates and converts the entries. Its own loader is not used, because it
 * drops `tokenFile` and most impersonation fields, and fails on an empty file.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { parse } from 'yaml';
import {
  type Cluster,
  type Context,
  KubeConfig,
  newClusters,
  newContexts,
  newUsers,
  type User,
} from './client-node.ts';
import type { Impersonation } from './impersonation.ts';

export interface KubeconfigUser extends User {
  readonly tokenFile?: string | undefined;
  readonly impersonation: Impersonation;
  /** The kubeconfig that defines this user. */
  readonly file: string;
}

export interface KubeconfigFile {
  readonly contexts: readonly Context[];
  readonly clusters: readonly Cluster[];
  readonly users: readonly KubeconfigUser[];
  readonly currentContext: string | null;
}

type Fields = Readonly<Record<string, unknown>>;

/** The fields that Quorate uses and that are not strings. */
const structuredFields = new Set(['insecure-skip-tls-verify', 'exec', 'auth-provider', 'as-groups', 'as-user-extra']);

/**
 * Resolves paths against the file's directory.
 *
 * @throws Error that names the file, with the underlying error as its cause
 */
export async function readKubeconfigFile(file: string): Promise<KubeconfigFile> {
  const directory = path.resolve(path.dirname(file));
  try {
    const content = ((parse(await readFile(file, 'utf8')) as unknown) ?? {}) as Fields;
    const users = entriesOf(content['users'], 'user');
    const config = new KubeConfig();
    config.contexts = newContexts(entriesOf(content['contexts'], 'context'));
    config.clusters = newClusters(entriesOf(content['clusters'], 'cluster'));
    config.users = newUsers(users);
    config.makePathsAbsolute(directory);
    return {
      contexts: config.contexts,
      clusters: config.clusters,
      users: config.users.map((user, index) => {
        const fields = users[index]!['user'] as Impersonation & { readonly tokenFile?: string };
        const tokenFile = fields.tokenFile && path.resolve(directory, fields.tokenFile);
        return { ...user, tokenFile, impersonation: fields, file };
      }),
      currentContext: (wellTyped(content)['current-context'] as string | undefined) ?? null,
    };
  } catch (error) {
    throw new Error(`kubeconfig ${file}: ${(error as Error).message}`, { cause: error });
  }
}

/** The entries of a list such as `clusters`. Each has a name, and its fields are under `inner`. */
function entriesOf(list: unknown, inner: string): readonly Fields[] {
  if (!Array.isArray(list)) return [];
  return list.map((entry: Fields | null) => ({ name: wellTyped(entry)['name'], [inner]: wellTyped(entry?.[inner]) }));
}

/**
 * Drops empty and mistyped fields, so that client-node reports a missing field instead of throwing a TypeError. Also
 * drops `token-file`, which kubectl ignores and client-node would read for every user.
 */
function wellTyped(fields: unknown): Fields {
  return Object.fromEntries(
    Object.entries(fields ?? {}).filter(([name, value]) =>
      structuredFields.has(name) ? value !== null : typeof value === 'string' && value !== '' && name !== 'token-file',
    ),
  );
}
