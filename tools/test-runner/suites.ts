/** Assigns every test file to one suite. docs/internals/testing.md describes the suites. */
import type { PrerequisiteName } from './prerequisites.ts';

/**
 * Maps a path prefix to the prerequisites of the test files under it. If several prefixes match a file, the longest one
 * applies, even across suites.
 */
type Suite = Readonly<Record<string, readonly PrerequisiteName[]>>;

/** The suite that `npm test` runs. It must need only Node, so its type allows no prerequisites. */
const core: Readonly<Record<string, readonly []>> = {
  'backup/': [],
  'bench/': [],
  'cli/': [],
  'client/': [],
  'standby/': [],
  'kubectl/': [],
  'node/': [],
  'operator/': [],
  'tools/': [],
  'test/backups/': [],
  'test/harness/': [],
  'test/operator/': [],
  'test/simulation/': [],
  'test/soak/': [],
  'test/standby/': [],
  'test/processes/crash-recovery.test.ts': [],
  'test/docs/readme.test.ts': [],
};

/** Unit tests and simulations that cost too much CPU time for `npm test`. `.ci/run` lists those that protect data. */
const slow: Suite = {
  'backup/destination/azure/azure.test.ts': [],
  'backup/destination/s3/quirks.test.ts': [],
  'backup/destination/timeouts.test.ts': [],
  'backup/log/archiver.test.ts': [],
  'client/login.test.ts': [],
  'node/http-api/routes/diagnostics.test.ts': [],
  'node/http-api/routes/maintenance.test.ts': [],
  'node/etcd/bursts.test.ts': [],
  'node/etcd/http-over-http2.test.ts': [],
  'node/etcd/large-responses.test.ts': [],
  'node/etcd/services/auth/every-call.test.ts': [],
  'node/etcd/services/auth/outdated-member.test.ts': [],
  'node/etcd/services/auth/password.test.ts': [],
  'node/migration/snapshot-file/to-etcd.test.ts': [],
  'node/http2/node-client.test.ts': [],
  'node/http2/port-sharing.test.ts': [],
  'node/server/writes/prescan-write.test.ts': [],
  'node/data-directory/large-entries.test.ts': [],
  'node/data-directory/large-table.test.ts': [],
  'node/data-directory/rocksdb-engine.test.ts': [],
  'node/data-directory/snapshot-of-files.test.ts': [],
  'node/store/execute/execute-lease.test.ts': [],
  'node/store/execute/large-delete.property.test.ts': [],
  'node/store/execute/large-delete.test.ts': [],
  'node/store/execute/range-tombstones.property.test.ts': [],
  'node/store/held-memory.test.ts': [],
  'node/store/quotas/prefix-usage.property.test.ts': [],
  'node/store/reads/concurrent-reads.property.test.ts': [],
  'node/store/counts/key-blocks.test.ts': [],
  'node/store/sources/revision-source.property.test.ts': [],
  'node/store/watch/history-reader.test.ts': [],
  'node/store/watch/watch-memory.test.ts': [],
  'node/transport/tls-policy.test.ts': [],
  'operator/decide/decide.test.ts': [],
  'test/backups/scenarios.test.ts': [],
  'test/backups/simulation.test.ts': [],
  'test/operator/simulation/administrator/tasks.test.ts': [],
  'test/operator/simulation/simulation.test.ts': [],
  'test/simulation/engine-stall.test.ts': [],
  'test/simulation/following.test.ts': [],
  'test/simulation/incidents/incidents.test.ts': [],
  'test/simulation/leases.test.ts': [],
  'test/simulation/quotas.test.ts': [],
  'test/simulation/restarted-member.test.ts': [],
  'test/simulation/revision-times.test.ts': [],
  'test/simulation/simulation.test.ts': [],
  'test/simulation/slow-snapshot.test.ts': [],
  'test/standby/simulation.test.ts': [],
  'tools/mutate/main.test.ts': [],
  'tools/test.test.ts': [],
};

const integration: Suite = {
  ...slow,
  'backup/destination/s3/s3.test.ts': ['python'],
  'test/backups/bugs/': [],
  'test/cli/': [],
  'test/cli/backup.test.ts': ['python'],
  'test/cli/bootstrap.test.ts': ['ipv6'],
  'test/cli/export-import.test.ts': ['zsh'],
  'test/docs/': ['curl', 'openssl', 'etcd', 'go'],
  'test/docs/monitoring-compose.test.ts': ['prometheus'],
  'test/docs/monitoring.test.ts': ['curl', 'prometheus'],
  'test/kubectl/': [],
  'test/model/': ['quint'],
  'test/monitoring/': ['prometheus'],
  'test/monitoring/etcd-mixin.test.ts': ['prometheus', 'go'],
  'test/operator/simulation/injected-bugs.test.ts': [],
  'test/processes/': [],
  'test/processes/durable-writes.test.ts': ['cc'],
  'test/processes/hanging-disk.test.ts': ['cc'],
  'test/processes/lost-data.test.ts': ['mount'],
  'test/simulation/bugs/': [],
  'test/simulation/event-coverage.test.ts': [],
  'test/soak/ordinary/': ['go', 'etcd'],
  'test/soak/soak.test.ts': [],
  'test/standby/bugs/': [],
  'test/ui/': ['chromium'],
};

const compat: Suite = {
  'test/crd/api-server-restart.test.ts': ['etcd', 'kube-apiserver', 'go'],
  'test/crd/cert-manager.test.ts': ['etcd', 'kube-apiserver', 'go'],
  'test/crd/user-controller.test.ts': ['etcd', 'kube-apiserver', 'go'],
  'test/etcd/': ['etcd', 'go'],
  'test/etcd/control-plane-migration.test.ts': ['etcd', 'kube-apiserver', 'kubectl', 'go'],
  'test/etcd/deployments/': ['etcd', 'go', 'iproute2', 'namespaces'],
  'test/etcd/deployments/kubeadm.test.ts': [
    'etcd',
    'go',
    'iproute2',
    'namespaces',
    'kubeadm',
    'kube-apiserver',
    'kubectl',
  ],
  'test/etcd/deployments/systemd.test.ts': ['etcd', 'go', 'iproute2', 'namespaces', 'python'],
  'test/etcd/ipv6.test.ts': ['ipv6'],
  'test/etcd/kube-apiserver.test.ts': ['kube-apiserver', 'kubectl'],
  'test/etcd/python.test.ts': ['python'],
  'test/etcd/systemd.test.ts': ['python'],
  'test/etcd/x509.test.ts': ['go'],
  'test/etcd/suite/': ['go', 'iproute2', 'namespaces'],
  'test/gitops/': ['go'],
  'test/upgrade/': ['git-history'],
  'test/upgrade/fence.test.ts': ['git-history', 'etcd', 'go'],
  'test/upgrade/interfaces/': ['git-history', 'helm'],
  'test/upgrade/mixed-bootstrap.test.ts': ['git-history', 'etcd', 'go'],
  'test/works-with/': ['micromamba', 'go', 'etcd'],
};

const packaging: Suite = {
  'test/chart/': ['helm'],
  'test/image/': ['debian-12', 'binutils'],
  'test/image/containers.test.ts': ['debian-12', 'binutils', 'go', 'etcd', 'openssl', 'iproute2', 'mount'],
  'test/package/': ['git-history'],
  'test/release/': ['git-history', 'helm', 'ssh-keygen'],
  'test/toolchain/': ['system-node'],
  'test/toolchain/bare-debian.test.ts': ['git-history', 'mmdebstrap'],
  'tools/archive/tar.test.ts': ['debian-12'],
  'tools/image/debian-packages.test.ts': ['debian-12'],
  'tools/release/main.test.ts': ['git-history'],
};

const e2e: Suite = {
  'test/crd/': ['kubernetes'],
  'test/e2e/': ['kubernetes', 'kubectl', 'helm'],
  'test/e2e/dockerfile.test.ts': ['kubernetes', 'kubectl', 'helm', 'image-builder'],
  'test/e2e/etcd-image.test.ts': ['kubernetes', 'kubectl', 'helm', 'image-loader', 'go', 'binutils'],
  'test/e2e/etcd-migration.test.ts': ['kubernetes', 'kubectl', 'helm', 'image-loader', 'go', 'binutils', 'etcd'],
  'test/e2e/node-faults.test.ts': ['kubernetes', 'kubectl', 'helm', 'node-faults'],
  'test/e2e/operator-dashboard.test.ts': ['kubernetes', 'kubectl', 'helm', 'prometheus'],
  'test/e2e/maintenance-window.test.ts': ['kubernetes', 'kubectl', 'helm', 'upgrade-image'],
  'test/e2e/tour.test.ts': ['kubernetes', 'kubectl', 'helm', 'upgrade-image'],
  'test/e2e/released-image.test.ts': ['kubernetes', 'kubectl', 'helm', 'image-builder', 'git-history'],
  'test/e2e/upgrade-from-release.test.ts': ['kubernetes', 'kubectl', 'helm', 'image-builder', 'git-history'],
};

export const suites = { core, integration, compat, packaging, e2e } as const;

export type SuiteName = keyof typeof suites;

export type TestFile = {
  readonly path: string;
  readonly suite: SuiteName;
  readonly needs: readonly PrerequisiteName[];
};

const entries = Object.entries(suites)
  .flatMap(([suite, prefixes]) =>
    Object.entries<Suite[string]>(prefixes).map(([prefix, needs]) => ({ prefix, suite: suite as SuiteName, needs })),
  )
  .sort((a, b) => b.prefix.length - a.prefix.length);

/** @returns null if the file belongs to no suite */
export function classify(path: string): TestFile | null {
  const entry = entries.find(({ prefix }) => path.startsWith(prefix));
  return entry === undefined ? null : { path, suite: entry.suite, needs: entry.needs };
}

/** Reports test files that no suite would run, and prefixes that match no file. */
export function findSuiteProblems(paths: readonly string[]): string[] {
  return [
    ...paths.filter((path) => classify(path) === null).map((path) => `${path} belongs to no suite`),
    ...entries
      .filter(({ prefix }) => !paths.some((path) => path.startsWith(prefix)))
      .map(({ prefix, suite }) => `${prefix} in suite ${suite} matches no test file`),
  ];
}
