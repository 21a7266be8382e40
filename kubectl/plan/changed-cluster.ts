/**
 * Determines what a RaftCluster would look like after a change, using a server-side dry run that applies the API
 * server's defaults and validation rules.
 */

import { parseAllDocuments } from 'yaml';
import { readDocument } from '../../cli/terminal/input.ts';
import { mergePatch } from '../../operator/actions/merge-patch.ts';
import { apiVersion, kind } from '../../operator/api/types.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import { collectionPath, objectPath } from '../../operator/kube/paths.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { type RaftClusterObject, raftClusterKind } from '../../operator/observe/cluster-kind.ts';
import { says } from '../../operator/observe/pods/message-patterns.ts';
import { UserError } from '../../platform/text/user-error.ts';
import type { Kubernetes } from '../access/kubernetes.ts';

type Fields = Readonly<Record<string, unknown>>;

export type Manifest = {
  readonly name: string;
  readonly namespace: string | null;
  readonly spec: Fields;
  /**
   * Any other top-level fields of the manifest. A valid manifest has none. They are sent to the API server so that it
   * reports them as errors.
   */
  readonly rest: Fields;
};

/** Reads the single RaftCluster in a file, which may also contain other objects. @throws UserError */
export async function readManifest(file: string): Promise<Manifest> {
  const documents = parseAllDocuments(await readDocument(file));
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

function itemsOf(object: Fields | null): readonly (Fields | null)[] {
  return object?.['kind'] === 'List' && Array.isArray(object['items']) ? (object['items'] as Fields[]) : [object];
}

/** Strict validation, as in kubectl, rejects a misspelled field. Otherwise the API server would silently drop it. */
const TRY = 'dryRun=All&fieldValidation=Strict';

/** @throws KubeError if the API server rejects the change; the message names the field */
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
 * Applies the change locally if the user lacks permission for the dry run. In that case, the API server has not
 * validated the result.
 */
async function orLocally(
  tried: Promise<unknown>,
  local: Stored<RaftClusterObject>,
): Promise<Stored<RaftClusterObject>> {
  try {
    return (await tried) as Stored<RaftClusterObject>;
  } catch (error) {
    // A rejection by an admission policy is also "forbidden", but that is a real result and not a missing permission.
    if (isKubeError(error, 'Forbidden') && says(error.message, 'WriteNotPermitted')) return local;
    throw error;
  }
}
