/**
 * The allowed dependencies between modules ("rooms" in the code). A file belongs to the module with the longest prefix
 * of its path, and files within a module may import each other. Tests, test support code in `testing/` directories, and
 * benchmarks may import anything; product code may not import them.
 */
import path from 'node:path';
import { importsOf } from './imports-of.ts';

type Room = {
  /** The modules that this one may import, as path prefixes: a directory with a trailing slash, or a single file. */
  readonly may: readonly string[];
  /** The packages and Node built-ins that this module may import. If absent, all are allowed. */
  readonly packages?: readonly string[];
};

const pureNode = ['node:assert', 'node:assert/strict', 'node:buffer', 'node:crypto', 'node:util'];

export const rooms: Readonly<Record<string, Room>> = {
  'client/': { may: [], packages: ['eventsource-parser', 'undici', '#client', '#client/tls'] },
  'node/raft/': { may: [], packages: [] },
  'node/store/': { may: [], packages: pureNode },
  'node/storage/': { may: ['node/store/', 'node/raft/types.ts'] },
  'node/transport/': { may: ['node/raft/types.ts', 'node/storage/types.ts', 'node/file-error-reason.ts'] },
  'node/server/': {
    may: ['node/raft/', 'node/store/', 'node/storage/', 'node/transport/', 'client/types.ts'],
  },
  // Only the protocol. Request handlers are its consumers, so this module depends on none of the APIs.
  'node/http2/': { may: ['node/server/response-budget.ts'] },
  'node/api/': {
    may: [
      'node/http2/',
      'node/server/',
      'node/store/',
      'node/storage/types.ts',
      'node/time-of-day.ts',
      'node/utf8.ts',
      'client/types.ts',
    ],
  },
  'node/etcd/': {
    may: [
      'node/http2/',
      'node/etcd/proto/',
      'node/etcd/snapshot-file/to-etcd.ts',
      'node/server/types.ts',
      'node/server/request-error.ts',
      'node/server/member-status.ts',
      'node/server/auth/authorized-member.ts',
      'node/server/auth/certificate-name.ts',
      'node/server/auth/user-tokens.ts',
      // All buffered responses on the client port share one budget.
      'node/server/response-budget.ts',
      'node/server/backup-snapshot.ts',
      'node/store/',
      'node/utf8.ts',
      'client/types.ts',
    ],
  },
  'node/etcd/proto/': { may: ['node/store/types.ts', 'node/store/auth/state.ts'] },
  'node/etcd/snapshot-file/': { may: ['node/etcd/proto/', 'node/storage/', 'node/store/'] },
  'node/config/': { may: ['node/store/txn-size.ts', 'node/file-error-reason.ts'] },
  'node/metrics/': {
    may: [
      'node/server/',
      'node/store/quotas/prefix-quotas.ts',
      'node/transport/types.ts',
      'node/raft/types.ts',
      'client/types.ts',
    ],
  },
  'node/process/logging.ts': { may: ['node/server/observer.ts', 'node/process/standard-error.ts'] },
  'node/process/standard-error.ts': { may: [] },
  'node/file-error-reason.ts': { may: [], packages: [] },
  'node/time-of-day.ts': { may: [], packages: [] },
  'node/utf8.ts': { may: [], packages: ['node:buffer'] },
  'node/process/version.ts': { may: ['client/types.ts', 'package.json'] },
  // The rest of node/ assembles the parts.
  'node/': { may: ['node/', 'client/'] },
  'operator/api/': { may: [] },
  'operator/kube/': { may: [] },
  'operator/certificates/': { may: [] },
  'operator/resources/': {
    may: [
      'operator/api/',
      'operator/kube/types.ts',
      'operator/kube/kinds.ts',
      'operator/decide/types.ts',
      'monitoring/alerts/',
      'monitoring/labels.ts',
      'charts/quorate/files/dashboards/members.json',
    ],
    packages: pureNode,
  },
  'operator/members/': { may: ['operator/api/', 'client/'] },
  'operator/observe/': { may: ['operator/api/', 'operator/kube/', 'operator/members/types.ts', 'client/'] },
  'operator/decide/': { may: ['operator/api/', 'operator/observe/types.ts', 'client/types.ts'], packages: pureNode },
  'operator/backups/': {
    may: ['operator/api/', 'operator/observe/types.ts', 'operator/decide/types.ts'],
    packages: pureNode,
  },
  'operator/users/': { may: ['operator/api/', 'operator/members/users.ts'], packages: pureNode },
  'operator/status/': {
    may: [
      'operator/api/',
      'operator/observe/types.ts',
      'operator/decide/types.ts',
      // The status reports the same facts that the operator acts on, such as the leader, lost members and rejected
      // versions.
      'operator/decide/cluster-view.ts',
      'operator/decide/authentication.ts',
      'operator/decide/begin-upgrade.ts',
      'operator/decide/blocked-actions.ts',
      'operator/decide/lost-members.ts',
      'operator/decide/moved-cluster.ts',
      'operator/decide/restore-conflict.ts',
      'operator/decide/upgrade-path.ts',
      'operator/decide/volume-size.ts',
      'operator/decide/pod-diagnosis.ts',
      'client/types.ts',
    ],
    packages: pureNode,
  },
  'operator/actions/': {
    may: [
      'operator/api/',
      'operator/kube/',
      'operator/resources/',
      'operator/certificates/',
      'operator/decide/types.ts',
      'operator/members/types.ts',
      'operator/observe/types.ts',
      'operator/observe/cluster-kind.ts',
      'client/',
    ],
  },
  // The rest of operator/ assembles the parts.
  'operator/': { may: ['operator/', 'client/', 'node/config/', 'node/process/logging.ts', 'node/process/version.ts'] },
  // This module may access a running member only through the client.
  'backup/': { may: ['client/', 'node/raft/types.ts', 'node/storage/', 'node/store/'] },
  'follow/': { may: ['client/', 'node/etcd/grpc/', 'node/etcd/proto/', 'node/etcd/snapshot-file/', 'node/store/'] },
  'cli/': {
    may: [
      'backup/',
      'client/',
      'follow/',
      'node/config/',
      'node/etcd/snapshot-file/',
      'node/process/container-memory.ts',
      'node/main.ts',
      'node/bootstrap/restore-snapshot.ts',
      'node/file-error-reason.ts',
      'node/time-of-day.ts',
      'node/utf8.ts',
      'node/process/version.ts',
      'node/bootstrap/download-snapshot.ts',
      'node/storage/directory-lock.ts',
      'node/storage/sync-file.ts',
      'node/transport/pem-files.ts',
      'operator/config.ts',
      'operator/main.ts',
    ],
  },
  // The plugin runs the operator's observation and decision logic on the user's machine.
  'kubectl/': {
    may: [
      'client/',
      'cli/atomic-files.ts',
      'cli/drill/gaps.ts',
      'cli/drill/events.ts',
      'cli/drill/report-file.ts',
      'cli/end-process.ts',
      'cli/input.ts',
      'cli/members.ts',
      'cli/output.ts',
      'cli/report-error.ts',
      'cli/table.ts',
      'cli/user-error.ts',
      'cli/values.ts',
      'node/config/duration.ts',
      'node/storage/errors.ts',
      'node/storage/snapshot-chain.ts',
      'node/storage/sync-file.ts',
      'node/storage/verified-chunks.ts',
      'node/process/version.ts',
      'operator/actions/merge-patch.ts',
      'operator/api/',
      'operator/decide/',
      'operator/kube/',
      'operator/members/',
      'operator/observe/',
      'operator/resources/drill-job.ts',
      'operator/resources/member-arguments.ts',
      'operator/resources/pod-template.ts',
    ],
  },
  'examples/': { may: ['client/'] },
  // Alerts are plain data, so that the operator can install them for a cluster. The dashboard SDK is not part of the
  // product.
  'monitoring/alerts/': { may: ['monitoring/labels.ts'], packages: [] },
  'monitoring/': { may: ['monitoring/'] },
  'tools/': {
    may: [
      'node/config/',
      'node/metrics/metrics.ts',
      'monitoring/',
      'operator/api/',
      'operator/metrics.ts',
      'cli/compile-cache.ts',
    ],
  },
};

/**
 * Returns one message for each forbidden import in the file. Paths are relative to the repository root and separated by
 * slashes.
 */
export function forbiddenImports(file: string, source: string): string[] {
  if (isOutsideProduct(file)) return [];
  const home = roomOf(file);
  if (home === null) return [`${file}: lies in no room; add its folder to tools/import-rooms.ts`];
  const { may, packages } = rooms[home]!;
  const problems: string[] = [];
  for (const { specifier, line } of importsOf(source)) {
    if (specifier.startsWith('.')) {
      const target = path.posix.join(path.posix.dirname(file), specifier);
      if (isOutsideProduct(target)) {
        problems.push(`${file}:${line}: may not import ${target}, which is no part of the product`);
        continue;
      }
      if (roomOf(target) === home || may.some((prefix) => target.startsWith(prefix))) continue;
      problems.push(`${file}:${line}: ${home} may not import ${target} (allowed: ${may.join(', ') || 'only itself'})`);
    } else if (packages !== undefined && !packages.includes(specifier)) {
      problems.push(
        `${file}:${line}: ${home} may not import ${specifier} (allowed: ${packages.join(', ') || 'no package'})`,
      );
    }
  }
  return problems;
}

function isOutsideProduct(file: string): boolean {
  return file.endsWith('.test.ts') || /(?:^|\/)testing\//.test(file) || /^(?:test|bench)\//.test(file);
}

function roomOf(file: string): string | null {
  let longest: string | null = null;
  for (const room of Object.keys(rooms)) {
    if (file.startsWith(room) && room.length > (longest?.length ?? 0)) longest = room;
  }
  return longest;
}
