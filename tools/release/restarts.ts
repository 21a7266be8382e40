/**
 * Determines whether an operator upgrade restarts members even if their image stays the same. The operator generates a
 * pod template from each RaftCluster, and restarts pods that were created from a template with a different hash. This
 * file therefore computes the hashes of the same clusters with the previous release's code and with the current code.
 */
import { globSync, readFileSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseAllDocuments } from 'yaml';
import { unpackCommit } from './commit.ts';

const root = path.join(import.meta.dirname, '../..');

/** No example has this setting. */
const OPTIONAL_CERTIFICATES = { client: { mode: 'OperatorManaged', clientCertificates: 'Optional' } };

/** @param work an empty scratch directory */
export async function isPodTemplateChangedSince(commit: string, work: string): Promise<boolean> {
  unpackCommit(commit, work);
  symlinkSync(path.join(root, 'node_modules'), path.join(work, 'node_modules'));
  return haveOtherTemplates(work, root);
}

/**
 * @param before a checkout of the previous release
 * @param now a checkout of this release
 */
export async function haveOtherTemplates(before: string, now: string): Promise<boolean> {
  const { raftClusterSpec } = await load(before, 'operator/api/spec.ts');
  const clusters = globSync('examples/kubernetes/*.yaml', { cwd: before })
    .flatMap((file) => parseAllDocuments(readFileSync(path.join(before, file), 'utf8')))
    .map((one) => one.toJS())
    .filter(({ kind }) => kind === 'RaftCluster')
    .flatMap((one) => [one, { ...one, spec: { ...one.spec, tls: OPTIONAL_CERTIFICATES } }])
    // The API server has stored the previous release's defaults.
    .map(({ metadata, spec }) => ({ metadata, spec: raftClusterSpec.parse(spec) }));
  if (clusters.length === 0) throw new Error(`${before} has no RaftCluster in examples/kubernetes`);
  const hashes = await templateHashes(now, clusters);
  return (await templateHashes(before, clusters)).some((hash, at) => hash !== hashes[at]);
}

const load = (tree: string, file: string) => import(pathToFileURL(path.join(tree, file)).href);

type Manifest = { readonly metadata: object; readonly spec: object };

/** @param tree the checkout whose code is loaded */
async function templateHashes(tree: string, clusters: readonly Manifest[]): Promise<readonly string[]> {
  const { raftClusterSpec } = await load(tree, 'operator/api/spec.ts');
  const { templateHash } = await load(tree, 'operator/resources/pod-template.ts');
  return clusters.flatMap(({ metadata, spec }) => {
    const cluster = { metadata: { namespace: 'default', ...metadata }, spec: raftClusterSpec.parse(spec), status: {} };
    return ['Voters', 'Readers'].map((set) => templateHash(cluster, { image: 'quorate:same' }, set));
  });
}
