/** Generates the plugin manifest for krew, the kubectl plugin manager. Pure. */
import { stringify } from 'yaml';

export type PluginArchive = {
  readonly file: string;
  readonly sha256: string;
  readonly os: 'linux' | 'darwin';
  /** The architecture as Go names it, or null for any. */
  readonly arch: 'amd64' | 'arm64' | null;
};

/**
 * @param url where the archives will be published, without a trailing slash; if empty, each archive must be passed to
 * krew manually
 */
export function krewManifest(version: string, url: string, archives: readonly PluginArchive[]): string {
  return stringify({
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name: 'quorate' },
    spec: {
      version: `v${version}`,
      shortDescription: 'Look after clusters of the Quorate operator',
      description:
        'Says what is wrong with a RaftCluster and what its operator does next, merges logs, saves backups, ' +
        'hands leadership over, and packs a bug report that holds no secrets.',
      caveats: 'On Linux it needs the library libatomic.so.1, on macOS Node 24 or newer on PATH.',
      platforms: archives.map(({ file, sha256, os, arch }) => ({
        selector: { matchLabels: { os, ...(arch === null ? {} : { arch }) } },
        uri: url === '' ? file : `${url}/${file}`,
        sha256,
        bin: 'kubectl-quorate',
      })),
    },
  });
}
