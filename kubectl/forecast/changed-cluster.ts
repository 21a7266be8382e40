/**
 * Finds out what a RaftCluster would be after a change: the API server tries the change, with its defaults and rules,
 * and keeps nothing.
 */
import { parseAllDocuments } from 'yaml';
import { readInput } from '../../cli/input.ts';
import { UserError } from '../../cli/user-error.ts';
import { mergePatch } from '../../operator/actions/merge-patch.ts';
import { apiVersion, kind } from '../../operator/api/types.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import { collectionPath, objectPath } from '../../operator/kube/paths.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { type RaftClusterObject, raftClusterKind } from '../../operator/observe/cluster-kind.ts';
import type { Kubernetes } from '../access/kubernetes.ts';

type Fields = Readonly<Record<string, unknown>>;

export type Manifest = {
  readonly name: string;
  readonly namespace: string | null;
  readonly spec: Fields;
  /** What else the manifest holds. It should hold nothing else, so the API server is to see it. */
  readonly rest: Fields;
};

/** Reads the one RaftCluster in a file, which may hold other objects beside it. @throws UserError */
export async function readManifest(file: string): Promise<Manifest> {
  const documents = parseAllDocuments(textOf(await readInput(file)));
  const problem = documents.flatMap(({ errors }) => errors)[0];
  if (problem !== undefined) throw new UserError(`${file}: ${problem.message}`);
  const objects = documents.flatMap((document) => itemsOf(document.toJS() as Fields | null));
  const found = objects.filter((object) => object?.['kind'] === kind);
  if (found.length !== 1)
    throw new UserError(`${file} must contain exactly one RaftCluster, but contains ${found.length}`);
  const {
    apiVersion: _,
    kind: __,
    status: ___,
    metadata,
    spec,
    ...rest
  } = found[0] as Fields & {
    readonly metadata?: { readonly name?: string; readonly namespace?: string };
    readonly spec?: Fields;
  };
  if (!metadata?.name) throw new UserError(`${file}: the RaftCluster has no metadata.name`);
  return { name: metadata.name, namespace: metadata.namespace ?? null, spec: spec ?? {}, rest };
}

/** Reads a text as kubectl does: PowerShell writes UTF-16, and says so at its beginning. */
function textOf(bytes: Buffer): string {
  const mark = bytes.subarray(0, 2).toString('hex');
  const encoding = mark === 'fffe' ? 'utf-16le' : mark === 'feff' ? 'utf-16be' : 'utf-8';
  return new TextDecoder(encoding).decode(bytes);
}

function itemsOf(object: Fields | null): readonly (Fields | null)[] {
  return object?.['kind'] === 'List' && Array.isArray(object['items']) ? (object['items'] as Fields[]) : [object];
}

/** As kubectl asks: a misspelt field is refused. Without this the API server would drop it, and nothing would change. */
const TRY = 'dryRun=All&fieldValidation=Strict';

/** @throws KubeError when the API server refuses the change; its words say which field */
export async function tryChange(
  { requests }: Kubernetes,
  current: Stored<RaftClusterObject>,
  spec: Fields,
  rest: Fields = {},
): Promise<Stored<RaftClusterObject>> {
  const { namespace = '', name } = current.metadata;
  const content = JSON.stringify({ ...rest, spec: mergePatch((current.spec ?? {}) as Fields, spec) });
  const path = `${objectPath(raftClusterKind, { namespace, name })}?${TRY}`;
  const body = { type: 'application/merge-patch+json', content };
  const about = { verb: 'dry-run patch', kind, object: `${namespace}/${name}` };
  const generation = (current.metadata.generation ?? 1) + 1;
  const local = { ...current, spec, metadata: { ...current.metadata, generation } };
  return orLocally(requests.json({ ...about, method: 'PATCH', path, body }, {}), local);
}

export async function tryCreation(
  { requests }: Kubernetes,
  { name, spec, rest }: Manifest,
  namespace: string,
): Promise<Stored<RaftClusterObject>> {
  const object = { ...rest, apiVersion, kind, metadata: { name, namespace }, spec };
  const path = `${collectionPath(raftClusterKind, namespace)}?${TRY}`;
  const body = { type: 'application/json', content: JSON.stringify(object) };
  const about = { verb: 'dry-run create', kind, object: `${namespace}/${name}` };
  const metadata = { ...object.metadata, uid: 'new', resourceVersion: '1', generation: 1 };
  const created = await orLocally(requests.json({ ...about, method: 'POST', path, body }, {}), { ...object, metadata });
  return { ...created, metadata: { ...metadata, ...created.metadata } };
}

/**
 * Makes the change here when the API server does not let this user try it. The result has not gone through the API
 * server's rules.
 */
async function orLocally(
  tried: Promise<unknown>,
  local: Stored<RaftClusterObject>,
): Promise<Stored<RaftClusterObject>> {
  try {
    return (await tried) as Stored<RaftClusterObject>;
  } catch (error) {
    // An object that a policy refuses is "forbidden", too, but that is an answer and no missing right.
    if (isKubeError(error, 'Forbidden') && /cannot (?:patch|create) resource/.test(error.message)) return local;
    throw error;
  }
}
