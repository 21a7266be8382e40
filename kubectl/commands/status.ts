/** `kubectl quorate status` */
import type { Command } from 'commander';
import { printJson, printLines } from '../../cli/terminal/output.ts';
import type { Condition, RaftCluster, RaftClusterStatus } from '../../operator/api/types.ts';
import { queryMember } from '../../operator/observe/members/query-members.ts';
import type { MemberReport } from '../../operator/observe/types.ts';
import { type Kubernetes, openKubernetes } from '../access/kubernetes.ts';
import { openMembers } from '../access/members.ts';
import { type OperatorPresence, operatorPresence } from '../access/operator-presence.ts';
import { chooseCluster, listClusters } from '../clusters.ts';
import { type CommonOptions, warn } from '../common-options.ts';
import { clusterLines, conditionOf, linesWithoutOperator } from '../status/cluster-lines.ts';
import { type MemberView, memberTable, memberViews, outsideViews } from '../status/member-table.ts';
import { clusterOverview, overviewTable } from '../status/overview.ts';

type Options = CommonOptions & { allNamespaces?: true; output?: 'json' };

export function define(command: Command): void {
  command
    .argument('[NAME]', 'name of the RaftCluster; optional if the namespace has only one')
    .option('-A, --all-namespaces', 'list the RaftClusters of all namespaces')
    .addHelpText(
      'after',
      `
The first line shows whether the cluster is ready and, if not, the cause. LAG is the number of log entries that a member
has yet to apply. Exits with code 1 if a cluster is not ready.

Examples:
  kubectl quorate status
  kubectl quorate status db -n apps
  kubectl quorate status -A`,
    )
    .action((name: string | undefined) => status(name, command.optsWithGlobals<Options>()));
}

async function status(name: string | undefined, options: Options): Promise<void> {
  const kubernetes = await openKubernetes(options);
  try {
    const isAll = options.allNamespaces === true;
    const clusters = name === undefined ? await listClusters(kubernetes, isAll ? null : kubernetes.namespace) : [];
    const areReady =
      clusters.length > 1 || isAll
        ? overview(clusters, await presences(kubernetes, clusters), options)
        : await details(kubernetes, name, options);
    if (!areReady) process.exitCode = 1;
  } finally {
    await kubernetes.close();
  }
}

/** Whether an operator manages each namespace that has clusters. */
async function presences(
  { api }: Kubernetes,
  clusters: readonly RaftCluster[],
): Promise<ReadonlyMap<string, OperatorPresence>> {
  const namespaces = [...new Set(clusters.map(({ metadata }) => metadata.namespace))];
  return new Map(
    await Promise.all(
      namespaces.map(async (namespace) => [namespace, await operatorPresence(api, namespace)] as const),
    ),
  );
}

function overview(
  clusters: readonly RaftCluster[],
  operators: ReadonlyMap<string, OperatorPresence>,
  { output }: Options,
): boolean {
  const views = clusters.map((cluster) => clusterOverview(cluster, operators.get(cluster.metadata.namespace)));
  if (output === 'json') printJson(views);
  else printLines(overviewTable(views));
  return views.every(({ isReady }) => isReady);
}

async function details(kubernetes: Kubernetes, name: string | undefined, { output }: Options): Promise<boolean> {
  const cluster = await chooseCluster(kubernetes, name);
  const [{ reports, obstacles }, operator] = await Promise.all([
    ask(kubernetes, cluster),
    operatorPresence(kubernetes.api, cluster.metadata.namespace),
  ]);
  const nowMs = Date.now();
  const hasAnyResponse = obstacles.length === 0 || reports.values().some(({ kind }) => kind === 'Responded');
  // Without an operator the status is stale, so prefer the members' own reports if any are available.
  const isStatusOld = operator.kind === 'Absent' && hasAnyResponse;
  const views = memberViews(cluster.status.members ?? [], reports, nowMs, isStatusOld);
  const outside = outsideViews(cluster.metadata.name, reports);
  const isReady = isStatusOld
    ? views.length > 0 && views.every(({ state }) => state === 'ready')
    : conditionOf(cluster, 'Ready')?.status === 'True';
  if (output === 'json') {
    printJson(clusterJson(cluster, { isReady, operator, members: views, outside, obstacles }));
  } else {
    const lines =
      operator.kind === 'Absent'
        ? linesWithoutOperator(cluster, operator.why, isStatusOld ? views.map(({ state }) => state) : null, nowMs)
        : clusterLines(cluster, nowMs);
    printLines([...lines, ...(views.length === 0 ? [] : ['', ...memberTable([...views, ...outside])])]);
    warn(obstacles);
  }
  return isReady;
}

async function ask(
  kubernetes: Kubernetes,
  cluster: RaftCluster,
): Promise<{ readonly reports: ReadonlyMap<string, MemberReport>; readonly obstacles: readonly string[] }> {
  const access = await openMembers(kubernetes, cluster);
  try {
    const names = (cluster.status.members ?? []).map((member) => member.name);
    const reports = await Promise.all(
      names.map(async (member) => [member, await queryMember(access.members, member)] as const),
    );
    return { reports: new Map(reports), obstacles: access.obstacles() };
  } finally {
    await access.close();
  }
}

/**
 * The output of `kubectl quorate status NAME -o json`: the summary lines and the member table in machine-readable form.
 */
type ClusterJson = {
  readonly namespace: string;
  readonly name: string;
  readonly isReady: boolean;
  /** Null if unknown. */
  readonly operatorActs: boolean | null;
  readonly plan: RaftClusterStatus['plan'] | null;
  readonly conditions: readonly Condition[];
  readonly members: readonly MemberView[];
  /** Members that the operator did not create, for example in another region. */
  readonly outside: readonly MemberView[];
  /** Why members could not be queried. */
  readonly obstacles: readonly string[];
};

type Found = Pick<ClusterJson, 'isReady' | 'members' | 'outside' | 'obstacles'> & {
  readonly operator: OperatorPresence;
};

function clusterJson({ metadata, status }: RaftCluster, found: Found): ClusterJson {
  const { isReady, operator, members, outside, obstacles } = found;
  const { namespace, name } = metadata;
  const { plan = null, conditions = [] } = status;
  const operatorActs = operator.kind === 'Unknown' ? null : operator.kind === 'Acts';
  return { namespace, name, isReady, operatorActs, plan, conditions, members, outside, obstacles };
}
