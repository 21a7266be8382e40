/** `kubectl quorate logs` */
import type { Command } from 'commander';
import { printJson, printLines } from '../../cli/terminal/output.ts';
import { parseWhole } from '../../cli/terminal/values.ts';
import { commandContainer, labels, memberContainer } from '../../operator/api/names.ts';
import { isKubeError, type KubeError } from '../../operator/kube/errors.ts';
import { type Pod, podKind } from '../../operator/kube/kinds.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { type Kubernetes, openKubernetes } from '../access/kubernetes.ts';
import { findOperatorPods } from '../access/operator-pods.ts';
import { podLog } from '../access/pod-logs.ts';
import { chooseCluster } from '../clusters.ts';
import { type CommonOptions, warn } from '../common-options.ts';
import { parseSeconds } from '../duration.ts';
import { untilInterrupted } from '../interrupt.ts';
import { compareTimes, concerns, formatLogLine, type LogLine, parseLogLine } from '../logs/log-line.ts';
import { mergeSorted } from '../logs/merge.ts';
import { tailPods } from '../logs/tail.ts';

type Options = CommonOptions & {
  follow?: true;
  since?: number;
  tail: number;
  previous?: true;
};

export function define(command: Command): void {
  command
    .argument('[NAME]', 'name of the RaftCluster; optional if the namespace has only one')
    .option('-f, --follow', 'stream new log lines, including those of pods that start later')
    .option('--since <TIME>', 'show only lines newer than this duration, such as 90s, 10m or 1h30m', parseSeconds)
    .option('--tail <LINES>', 'number of recent lines to show for each pod; -1 shows all', parseTail, -1)
    .option('-p, --previous', 'show the logs of the previous container instances')
    .addHelpText(
      'after',
      `
Merges the logs of the members and the operator in time order. Operator lines about other RaftClusters are omitted.

Examples:
  kubectl quorate logs --since=10m
  kubectl quorate logs db -f --tail=20
  kubectl quorate logs db -o json | jq 'select(.level == "error")'`,
    )
    .action((name: string | undefined) => logs(name, command.optsWithGlobals<Options>()));
}

function parseTail(text: string): number {
  return text === '-1' ? -1 : parseWhole(text);
}

async function logs(name: string | undefined, options: Options): Promise<void> {
  const kubernetes = await openKubernetes(options);
  try {
    const { metadata } = await chooseCluster(kubernetes, name);
    const key = `${metadata.namespace}/${metadata.name}`;
    await untilInterrupted(async (signal) => {
      const first = await findPods(kubernetes, metadata);
      warn(first.obstacles);
      const reading = { kubernetes, key, options, signal, podWidth: widthOf(first.pods) };
      if (options.follow === true) await showAsWritten(reading, () => findPods(kubernetes, metadata));
      else await showAll(reading, first.pods);
    });
  } finally {
    await kubernetes.close();
  }
}

type Reading = {
  readonly kubernetes: Kubernetes;
  /** The RaftCluster, as NAMESPACE/NAME. */
  readonly key: string;
  readonly options: Options;
  readonly signal: AbortSignal;
  readonly podWidth: number;
};

type Pods = { readonly pods: readonly Stored<Pod>[]; readonly obstacles: readonly string[] };

async function findPods({ api }: Kubernetes, { namespace, name }: { namespace: string; name: string }): Promise<Pods> {
  const [members, operator] = await Promise.all([
    api.list(podKind, { namespace, labelSelector: `${labels.cluster}=${name}` }),
    findOperatorPods(api, namespace),
  ]);
  const { pods, obstacle } = operator;
  return { pods: [...members.items, ...pods], obstacles: obstacle === null ? [] : [obstacle] };
}

function widthOf(pods: readonly Stored<Pod>[]): number {
  return Math.max(0, ...pods.map(({ metadata }) => metadata.name.length));
}

async function showAll(reading: Reading, pods: readonly Stored<Pod>[]): Promise<void> {
  const streams = pods.map((pod) => readable(reading, pod, {}, (error) => warn([error.message])));
  for await (const line of mergeSorted(streams, (a, b) => compareTimes(a.time, b.time))) print([line], reading);
}

async function showAsWritten(reading: Reading, find: () => Promise<Pods>): Promise<void> {
  const known = new Map<string, Stored<Pod>>();
  await tailPods(
    {
      pods: async () => {
        const running = (await find()).pods.filter(({ status }) => status?.phase === 'Running');
        return running.map((pod) => {
          const containers = pod.status?.containerStatuses ?? [];
          const run = containers.map(({ containerID = '' }) => containerID).join();
          const isRunning = containers.find(({ name }) => name === containerOf(pod))?.state?.running !== undefined;
          known.set(pod.metadata.name, pod);
          return { name: pod.metadata.name, run: `${pod.metadata.uid} ${run}`, isRunning };
        });
      },
      read: (pod, since) => {
        const begin = since === null ? {} : { sinceTime: since, sinceSeconds: undefined, tailLines: undefined };
        return readable(reading, known.get(pod.name)!, { follow: true, ...begin });
      },
      show: (lines) => print(lines, reading),
      refused: (_pod, error) => warn([error.message]),
      lost: (error) => warn([`${error.message}; retrying`]),
    },
    reading.signal,
  );
}

/**
 * Yields the lines of a pod's log that concern the RaftCluster.
 * @param onRefused if given, receives the API server's error, which is then not thrown. This lets the caller continue
 * to read the other logs.
 */
async function* readable(
  { kubernetes, key, options, signal }: Reading,
  pod: Stored<Pod>,
  change: object,
  onRefused?: (error: KubeError) => void,
): AsyncGenerator<LogLine, void, undefined> {
  const { namespace = '', name } = pod.metadata;
  const { since: sinceSeconds, tail, previous } = options;
  const begin = {
    container: containerOf(pod),
    sinceSeconds,
    ...(tail < 0 ? {} : { tailLines: tail }),
    ...(previous === undefined ? {} : { previous }),
    ...change,
  };
  try {
    for await (const text of podLog(kubernetes, { namespace, name }, begin, signal)) {
      const line = parseLogLine(name, text);
      if (concerns(line, key)) yield line;
    }
  } catch (error) {
    if (onRefused === undefined || !isKubeError(error) || signal.aborted) throw error;
    onRefused(error);
  }
}

/** The container whose log is shown. A pod runs a member, a task such as a backup, or the operator. */
function containerOf({ metadata }: Stored<Pod>): string {
  if (metadata.labels?.[labels.cluster] === undefined) return 'operator';
  return metadata.labels[labels.task] === undefined ? memberContainer : commandContainer;
}

function print(lines: readonly LogLine[], { options, podWidth }: Reading): void {
  if (options.output !== 'json') return printLines(lines.map((line) => formatLogLine(line, podWidth)));
  for (const { time, pod, text, entry } of lines) {
    printJson(
      entry === null ? { time, pod, text } : { time, pod, level: entry.level, event: entry.event, ...entry.fields },
    );
  }
}
