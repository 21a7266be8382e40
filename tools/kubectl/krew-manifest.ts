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
      shortDescription: 'Diagnose and manage Quorate clusters',
      description:
        'Diagnoses a RaftCluster, shows the next action of the operator, merges logs, saves backups, ' +
        'transfers leadership, and collects diagnostics for a bug report, without secrets.',
      caveats: 'Requires libatomic.so.1 on Linux, and Node.js 26.15 or later on PATH on macOS.',
      platforms: archives.map(({ file, sha256, os, arch }) => ({
        selector: { matchLabels: { os, ...(arch === null ? {} : { arch }) } },
        uri: url === '' ? file : `${url}/${file}`,
        sha256,
        bin: 'kubectl-quorate',
      })),
    },
  });
}
