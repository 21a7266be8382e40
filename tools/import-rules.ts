/**
 * The allowed dependencies between modules. A file belongs to the module with the longest prefix of its path, and files
 * within a module may import each other. Tests, test support code in `testing/` directories, and benchmarks may import
 * anything; product code may not import them.
 */
import path from 'node:path';
import { importsOf } from './imports-of.ts';

type ModuleRules = {
  /** The modules that this one may import, as path prefixes: a directory with a trailing slash, or a single file. */
  readonly allowed: readonly string[];
  /** The packages and Node built-ins that this module may import. If absent, all are allowed. */
  readonly packages?: readonly string[];
};

const pureNode = ['node:assert', 'node:assert/strict', 'node:buffer', 'node:crypto', 'node:util', 'node:zlib'];

const STORE_LAYERS = 'apply watch read history memory engine codec cluster commands keys'.split(' ');

/** The directories of a module, from the top. Each imports only those after it. The files beside them may import all. */
const LAYERS: Readonly<Record<string, readonly string[]>> = {
  'node/store/': STORE_LAYERS,
  'node/server/': [
    ...'auth leader-calls write-admission lifecycle replica leader snapshots hashes reads writes state disk'.split(' '),
    ...'peers forks membership api health errors'.split(' '),
  ],
  'standby/': 'promotion replication verification session fencing grpc clusters errors'.split(' '),
};

/** The only files of the store that other modules may import. */
const STORE_ENTRY_POINTS = [
  'store.ts',
  'types.ts',
  ...STORE_LAYERS.map((layer) => `${layer}/index.ts`),
  // The settings need one limit, and the operator and the plugin load them.
  'commands/txn-size.ts',
];

/** The operator's procedures. Each imports only those after it. */
const PROCEDURES =
  'deletion standby bootstrap restore recovery healing rollout hibernation membership volumes access identity'.split(
    ' ',
  );

/** What all of the operator's pure decision code builds on. */
const OBSERVATION = ['operator/api/', 'operator/observe/types.ts', 'client/api/', 'node/formats/'];
const RESOURCES = ['operator/resources/', 'operator/kube/types.ts', 'operator/kube/kinds.ts'];

/** Rules and findings never see a Kubernetes object, and the objects depend only on the RaftCluster and the decision. */
function procedureModules(name: string, index: number): [string, ModuleRules][] {
  const lower = [...PROCEDURES.slice(index + 1).map((other) => `${other}/`), 'rule.ts', 'facts.ts', 'finding.ts'];
  const layers = ['operator/gate/', 'operator/plan/', 'operator/view/', ...OBSERVATION];
  const allowed = [...lower.map((entry) => `operator/procedures/${entry}`), ...layers];
  return [
    [`operator/procedures/${name}/`, { allowed, packages: pureNode }],
    [
      `operator/procedures/${name}/objects/`,
      { allowed: ['operator/api/', 'operator/plan/', ...RESOURCES], packages: pureNode },
    ],
  ];
}

export const modules: Readonly<Record<string, ModuleRules>> = {
  'client/': { allowed: [], packages: ['eventsource-parser', 'undici', '#client', '#client/node', '#client/tls'] },
  // The rest of the client also runs in browsers, so it may not import this module.
  'client/node/': {
    allowed: ['client/'],
    packages: ['node:fs', 'node:http', 'node:https', 'node:net', 'node:path', 'node:tls'],
  },
  'platform/runtime/': { allowed: ['client/api/'] },
  'node/formats/': { allowed: [], packages: [] },
  'node/raft/': { allowed: [], packages: [] },
  'node/admission/': {
    allowed: ['platform/runtime/'],
    packages: [],
  },
  'node/store/': { allowed: ['node/formats/', 'node/admission/', 'platform/runtime/mutex.ts'], packages: pureNode },
  'node/data-directory/': {
    allowed: [
      'node/formats/',
      'platform/process/disk-size.ts',
      'platform/process/out-of-files.ts',
      'platform/process/sync-file.ts',
      'platform/runtime/free-buffer.ts',
      'platform/runtime/mutex.ts',
      'node/store/',
      'node/raft/types.ts',
    ],
  },
  'node/transport/': {
    allowed: [
      'node/formats/',
      'platform/runtime/',
      'node/raft/types.ts',
      'node/data-directory/types.ts',
      'platform/text/',
      'client/tls-options.ts',
    ],
  },
  'node/server/': {
    allowed: [
      'node/formats/',
      'platform/runtime/',
      'node/admission/',
      'node/raft/',
      'node/store/',
      'node/data-directory/',
      'node/http2/move-policy.ts',
      'node/transport/',
      'client/api/',
    ],
  },
  // This module implements only the protocol. The APIs import it, and it imports none of them.
  'node/http2/': { allowed: ['platform/runtime/', 'node/admission/'] },
  'node/diagnostics/': {
    allowed: ['platform/runtime/', 'node/admission/', 'node/server/', 'node/store/', 'client/api/'],
  },
  'node/http-api/': {
    allowed: [
      'platform/runtime/',
      'node/admission/',
      'node/diagnostics/',
      'node/http2/',
      'node/server/',
      'node/store/',
      'node/data-directory/types.ts',
      'platform/text/',
      'client/api/',
    ],
  },
  'node/etcd/': {
    allowed: [
      'node/formats/',
      'node/admission/',
      'node/http2/',
      'node/etcd/proto/',
      'platform/runtime/',
      'node/server/api/types.ts',
      'node/server/api/member-status.ts',
      'node/server/health/effects.ts',
      'node/server/health/policy.ts',
      'node/server/auth/authorized-member.ts',
      'node/server/auth/user-tokens.ts',
      'node/server/reads/paced-encoding.ts',
      'node/server/writes/write-errors.ts',
      'node/store/',
      'platform/text/',
      'client/api/',
    ],
  },
  'node/migration/etcd-directory/': {
    allowed: [
      'node/formats/',
      'node/etcd/proto/',
      'node/migration/snapshot-file/',
      'node/etcd/services/kv-commands.ts',
      'node/etcd/grpc/status.ts',
      'node/data-directory/',
      'node/store/',
    ],
  },
  'node/etcd/proto/': {
    allowed: [
      'node/store/commands/',
      'node/store/types.ts',
      'node/admission/chunk.ts',
      'node/admission/spliced-bytes.ts',
    ],
  },
  'node/migration/snapshot-file/': {
    allowed: ['node/formats/', 'node/etcd/proto/', 'node/data-directory/', 'node/store/'],
  },
  'node/config/': { allowed: ['platform/process/', 'node/store/commands/txn-size.ts', 'platform/text/'] },
  'node/metrics/': {
    allowed: [
      'platform/runtime/',
      'node/admission/',
      'node/store/cluster/',
      'node/store/commands/',
      'node/store/engine/',
      'node/store/types.ts',
      'node/server/',
      'node/etcd/grpc/method.ts',
      'node/etcd/grpc/status.ts',
      'node/transport/types.ts',
      'node/raft/types.ts',
      'client/api/',
    ],
  },
  'platform/process/': {
    allowed: ['platform/runtime/log.ts', 'platform/text/', 'client/api/', 'package.json'],
  },
  'platform/text/': { allowed: [], packages: ['node:buffer', 'node:fs', 'node:net', 'node:path', 'zod'] },
  // The rest of node/ assembles the parts.
  'node/': { allowed: ['node/', 'platform/', 'client/'] },
  'operator/api/': { allowed: [] },
  'operator/kube/': {
    allowed: [
      'platform/runtime/',
      'platform/process/atomic-files.ts',
      'platform/text/utf8.ts',
      'client/tls-options.ts',
    ],
  },
  'operator/certificates/': { allowed: [] },
  'operator/resources/': {
    allowed: [
      'operator/api/',
      'operator/kube/types.ts',
      'operator/kube/kinds.ts',
      'platform/process/heap-size.ts',
      'operator/plan/',
      'monitoring/alerts/',
      'monitoring/labels.ts',
      'charts/quorate/files/dashboards/members.json',
    ],
    packages: pureNode,
  },
  'operator/members/': { allowed: ['operator/api/', 'operator/kube/kinds.ts', 'client/'] },
  'operator/observe/': {
    allowed: [
      'node/config/config.ts',
      'node/config/settings.ts',
      'platform/runtime/clock.ts',
      'platform/runtime/url-secrets.ts',
      'operator/api/',
      'operator/kube/',
      'operator/members/types.ts',
      'client/',
    ],
  },
  'operator/view/': { allowed: OBSERVATION, packages: pureNode },
  'operator/plan/': { allowed: OBSERVATION, packages: pureNode },
  'operator/gate/': { allowed: ['operator/plan/', 'operator/view/', ...OBSERVATION], packages: pureNode },
  'operator/procedures/': { allowed: ['operator/plan/', 'operator/view/', ...OBSERVATION], packages: pureNode },
  ...Object.fromEntries(PROCEDURES.flatMap(procedureModules)),
  'operator/decide/': {
    allowed: ['operator/procedures/', 'operator/gate/', 'operator/plan/', 'operator/view/', ...OBSERVATION],
    packages: pureNode,
  },
  'operator/decide/child-objects.ts': {
    allowed: ['operator/procedures/', 'operator/plan/', 'operator/api/', ...RESOURCES],
    packages: pureNode,
  },
  'operator/backups/': {
    allowed: ['operator/api/', 'operator/observe/types.ts', 'operator/plan/'],
    packages: pureNode,
  },
  'operator/backups/controller/': { allowed: ['platform/runtime/clock.ts', 'operator/'] },
  'operator/users/controller/': { allowed: ['node/formats/', 'platform/runtime/clock.ts', 'operator/', 'client/'] },
  'operator/users/': { allowed: ['operator/api/', 'operator/members/users.ts'], packages: pureNode },
  // The status reports the same facts that the operator acts on, such as the leader and the lost members.
  'operator/status/': {
    allowed: ['operator/procedures/', 'operator/plan/', 'operator/view/', ...OBSERVATION],
    packages: pureNode,
  },
  'operator/actions/': {
    allowed: [
      'platform/runtime/clock.ts',
      'operator/api/',
      'operator/kube/',
      'operator/resources/',
      'operator/certificates/',
      'operator/decide/child-objects.ts',
      'operator/plan/',
      'operator/members/types.ts',
      'operator/observe/types.ts',
      'operator/observe/cluster-kind.ts',
      'operator/observe/pods/message-patterns.ts',
      'operator/observe/cluster/origin.ts',
      'operator/observe/cluster/ownership.ts',
      'client/',
    ],
  },
  // The rest of operator/ assembles the parts.
  'operator/': {
    allowed: ['platform/runtime/', 'operator/', 'client/', 'platform/process/', 'platform/text/', 'node/formats/'],
  },
  // This module may access a running member only through the client.
  'backup/': {
    allowed: [
      'node/formats/',
      'platform/process/',
      'platform/runtime/',
      'client/',
      'node/raft/types.ts',
      'node/data-directory/',
      'node/store/',
    ],
  },
  'standby/': {
    allowed: [
      'node/formats/',
      'platform/runtime/clock.ts',
      'client/',
      'node/etcd/grpc/',
      'node/etcd/proto/',
      'node/migration/snapshot-file/',
      'node/store/',
    ],
  },
  // This module runs in an application's test process.
  'cli/fixture/': {
    allowed: [],
    packages: ['node:child_process', 'node:net', 'node:path', 'node:readline', '#fixture'],
  },
  'cli/': {
    allowed: [
      'cli/fixture/protocol.ts',
      'platform/runtime/',
      'backup/',
      'client/',
      'standby/',
      'node/config/',
      'node/migration/snapshot-file/',
      'platform/process/',
      'node/startup/check-start.ts',
      'node/main.ts',
      'node/restore/restore-snapshot.ts',
      'node/restore/salvage/salvage.ts',
      'platform/text/',
      'node/restore/download-snapshot.ts',
      'node/data-directory/directory-lock.ts',
      'node/data-directory/snapshot-format/',
      'node/transport/tls/pem-certificates.ts',
      'node/transport/tls/pem-files.ts',
      'node/transport/tls/revocations.ts',
      'operator/certificates/issue.ts',
      'operator/config.ts',
      'operator/main.ts',
    ],
  },
  // The plugin runs the operator's observation and decision logic on the user's machine.
  'kubectl/': {
    allowed: [
      'platform/runtime/',
      'client/',
      'cli/arguments/destination.ts',
      'cli/consent.ts',
      'cli/diagnostics/',
      'cli/drill/report/',
      'cli/moment.ts',
      'cli/snapshot/',
      'cli/terminal/',
      'platform/text/',
      'node/formats/',
      'platform/process/',
      'operator/actions/merge-patch.ts',
      'operator/api/',
      'operator/decide/',
      'operator/gate/',
      'operator/plan/',
      'operator/procedures/',
      'operator/view/',
      'operator/kube/',
      'operator/members/',
      'operator/observe/',
      'operator/resources/drill-job.ts',
      'operator/resources/member-arguments.ts',
      'operator/resources/pod-template.ts',
    ],
  },
  'examples/': { allowed: ['client/'] },
  // Alerts are plain data, so that the operator can install them for a cluster. The dashboard SDK is not part of the
  // product.
  'monitoring/alerts/': { allowed: ['monitoring/labels.ts'], packages: [] },
  'monitoring/': { allowed: ['monitoring/'] },
  'tools/': {
    allowed: [
      'node/config/',
      'node/admission/limit-table.ts',
      'node/server/health/policy.ts',
      'platform/process/memory-limit.ts',
      'node/metrics/metrics.ts',
      'node/metrics/etcd/metrics.ts',
      'monitoring/',
      'operator/api/',
      'operator/view/causes.ts',
      'operator/telemetry/metrics.ts',
      'cli/code-cache.ts',
      'cli/compile-cache.ts',
      'cli/etcd/',
      'cli/program.ts',
      'kubectl/program.ts',
    ],
  },
};

/**
 * Returns one message for each forbidden import in the file. Paths are relative to the repository root and separated by
 * slashes.
 */
export function forbiddenImports(file: string, source: string): string[] {
  if (isOutsideProduct(file)) return [];
  const ownModule = moduleOf(file);
  if (ownModule === null) return [`${file}: belongs to no module; add its directory to tools/import-rules.ts`];
  const { allowed, packages } = modules[ownModule]!;
  const problems: string[] = [];
  for (const { specifier, line } of importsOf(source)) {
    if (specifier.startsWith('.')) {
      const target = path.posix.join(path.posix.dirname(file), specifier);
      if (isOutsideProduct(target)) {
        problems.push(`${file}:${line}: may not import ${target}, which is not product code`);
        continue;
      }
      const misuse = misuseOfStore(file, target) ?? misuseOfLayers(file, target);
      if (misuse !== null) {
        problems.push(`${file}:${line}: may not import ${target}, ${misuse}`);
        continue;
      }
      if (moduleOf(target) === ownModule || allowed.some((prefix) => target.startsWith(prefix))) continue;
      problems.push(
        `${file}:${line}: ${ownModule} may not import ${target} (allowed: ${allowed.join(', ') || 'only itself'})`,
      );
    } else if (specifier.startsWith('@kubernetes/client-node/')) {
      problems.push(`${file}:${line}: may not import ${specifier}, which is internal; use @kubernetes/client-node`);
    } else if (packages !== undefined && !packages.includes(specifier)) {
      problems.push(
        `${file}:${line}: ${ownModule} may not import ${specifier} (allowed: ${packages.join(', ') || 'no package'})`,
      );
    }
  }
  return problems;
}

/** Why the store's layout forbids an import, or null if it does not. */
function misuseOfStore(file: string, target: string): string | null {
  const [from, to] = [file, target].map((each) => /^node\/store\/(.*)/.exec(each)?.[1]);
  if (to === undefined) return null;
  if (from === undefined)
    return STORE_ENTRY_POINTS.includes(to) ? null : `which is internal; use one of ${STORE_ENTRY_POINTS.join(', ')}`;
  return to.endsWith('/index.ts') ? 'which is for other modules; import the file that defines the name' : null;
}

/** Why the order of a module's directories forbids an import within it, or null if it does not. */
function misuseOfLayers(file: string, target: string): string | null {
  const module = Object.keys(LAYERS).find((prefix) => file.startsWith(prefix) && target.startsWith(prefix));
  if (module === undefined) return null;
  const layers = LAYERS[module]!;
  const [from, to] = [file, target].map((each) => /^([^/]+)\//.exec(each.slice(module.length))?.[1]);
  const unlisted = [from, to].find((layer) => layer !== undefined && !layers.includes(layer));
  if (unlisted !== undefined) return `because ${module}${unlisted}/ is in no layer; add it to tools/import-rules.ts`;
  if (from === undefined || (to !== undefined && layers.indexOf(from) <= layers.indexOf(to))) return null;
  return `which is in a higher layer (from the top: ${layers.join(', ')})`;
}

/** Returns one message for each pair of sibling directories that import each other, at any depth. */
export function directoryCycles(sources: ReadonlyMap<string, string>): string[] {
  const examples = new Map<string, string>();
  const problems: string[] = [];
  for (const [file, source] of sources) {
    if (isOutsideProduct(file) || file.startsWith('tools/')) continue;
    for (const { specifier, line } of importsOf(source)) {
      if (!specifier.startsWith('.')) continue;
      const target = path.posix.join(path.posix.dirname(file), specifier);
      const targetNames = target.split('/');
      const depth = 1 + file.split('/').findIndex((name, n) => name !== targetNames[n]);
      const [from, to] = [file, target].map((each) => directoryAt(each, depth));
      if (from === null || to === null || from === to || examples.has(`${from} ${to}`)) continue;
      examples.set(`${from} ${to}`, `${file}:${line}`);
      const opposite = examples.get(`${to} ${from}`);
      if (opposite !== undefined) problems.push(`${file}:${line}: ${from} and ${to} import each other (${opposite})`);
    }
  }
  return problems;
}

function directoryAt(file: string, depth: number): string | null {
  const names = file.split('/');
  return names.length > depth ? `${names.slice(0, depth).join('/')}/` : null;
}

function isOutsideProduct(file: string): boolean {
  return file.endsWith('.test.ts') || /(?:^|\/)testing\//.test(file) || /^(?:test|bench)\//.test(file);
}

function moduleOf(file: string): string | null {
  let longest: string | null = null;
  for (const prefix of Object.keys(modules)) {
    if (file.startsWith(prefix) && prefix.length > (longest?.length ?? 0)) longest = prefix;
  }
  return longest;
}
