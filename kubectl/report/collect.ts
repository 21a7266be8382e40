/**
 * Collects the files for `kubectl quorate report`. A file that cannot be collected is recorded as missing and does not
 * affect the others.
 */
import { readBytes } from '../../client/calls/response-body.ts';
import { labels, memberContainer } from '../../operator/api/names.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import {
  endpointSliceKind,
  eventKind,
  leaseKind,
  nodeKind,
  type Pod,
  persistentVolumeClaimKind,
  podDisruptionBudgetKind,
  podKind,
  serviceKind,
  statefulSetKind,
} from '../../operator/kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../operator/kube/types.ts';
import { raftClusterKind } from '../../operator/observe/cluster-kind.ts';
import type { Kubernetes } from '../access/kubernetes.ts';
import { memberFetch } from '../access/member-fetch.ts';
import type { MemberAccess } from '../access/members.ts';
import { findOperatorPods } from '../access/operator-pods.ts';
import { podLog } from '../access/pod-logs.ts';
import { forecast } from '../plan/forecast.ts';
import { forecastLines } from '../plan/forecast-lines.ts';
import { observeNow } from '../plan/observe-now.ts';
import { clusterLines } from '../status/cluster-lines.ts';
import { allowedFields, scrubbed } from './allowed-fields.ts';
import type { ReportFile } from './archive.ts';
import { cleanLogLine, type LogSource } from './clean-log.ts';
import { secretsIn } from './known-secrets.ts';
import { isOwnObject, isOwnOperatorLine, maskPrefixes, ownOperatorMetrics } from './own-data.ts';
import { type Scrub, scrubber } from './scrub.ts';

export type Collected = { readonly files: readonly ReportFile[]; readonly missing: readonly string[] };

export type Collecting = {
  readonly kubernetes: Kubernetes;
  readonly cluster: RaftCluster;
  readonly access: MemberAccess;
  /** The number of recent lines to include from each log. */
  readonly tailLines: number;
  readonly signal: AbortSignal;
};

const OPERATOR_PORT = 8080;
const IDLE_TIMEOUT_MS = 15_000;

export async function collect(collecting: Collecting): Promise<Collected> {
  const { kubernetes, cluster, access } = collecting;
  const missing: string[] = [];
  const note = (path: string, error: unknown): void => {
    missing.push(`${path}: ${error instanceof Error ? error.message : String(error)}`);
  };
  const objects = await readObjects(kubernetes, cluster, note);
  const raw = objects.flatMap(({ items }) => items);
  const scrub = scrubber([...raw.flatMap(secretsIn), ...(access.token === null ? [] : [access.token])]);
  const files: ReportFile[] = objects.map(({ path, kind, items }) => ({
    path,
    content: json(items.map((object) => allowedFields(kind, object, scrub))),
  }));
  const podsAt = (path: string): readonly Stored<Pod>[] =>
    (objects.find((one) => one.path === path)?.items ?? []) as readonly Stored<Pod>[];
  const memberFiles = await Promise.all(
    [
      ...commandOutputParts(collecting, scrub),
      ...podsAt('objects/pods.json').flatMap((pod) => [
        ...memberParts(collecting, pod, scrub),
        ...logParts(collecting, pod, memberContainer, 'Member', scrub),
      ]),
      ...podsAt('operator/pods.json').flatMap((pod) => [
        operatorMetrics(collecting, pod),
        ...logParts(collecting, pod, 'operator', 'Operator', scrub),
      ]),
    ].map(async ({ path, read }): Promise<ReportFile[]> => {
      try {
        return [{ path, content: await read() }];
      } catch (error) {
        note(path, error);
        return [];
      }
    }),
  );
  return { files: [...files, ...memberFiles.flat()], missing: missing.sort().map(scrub) };
}

type Part = { readonly path: string; readonly read: () => Promise<string> };
type Objects = { readonly path: string; readonly kind: string; readonly items: readonly Stored<KubeObject>[] };
type Note = (path: string, error: unknown) => void;

async function readObjects({ api }: Kubernetes, cluster: RaftCluster, note: Note): Promise<readonly Objects[]> {
  const { namespace, name } = cluster.metadata;
  const read = async (
    path: string,
    { kind }: Kind<KubeObject>,
    ask: () => Promise<readonly (Stored<KubeObject> | null)[]>,
  ): Promise<Objects> => {
    const items = await ask().catch((error: unknown) => {
      note(path, error);
      return [];
    });
    return { path, kind, items: items.flatMap((item) => item ?? []) };
  };
  const ofCluster = (kind: Kind<KubeObject>) => async () =>
    (await api.list(kind, { namespace, labelSelector: `${labels.cluster}=${name}` })).items;
  const operator = findOperatorPods(api, namespace);
  const pods = await read('objects/pods.json', podKind, ofCluster(podKind));
  const nodes = new Set((pods.items as readonly Stored<Pod>[]).flatMap(({ spec }) => spec?.nodeName ?? []));
  const children = await Promise.all([
    read('objects/raftcluster.json', raftClusterKind, async () => [
      await api.get(raftClusterKind, { namespace, name }),
    ]),
    read('objects/statefulsets.json', statefulSetKind, ofCluster(statefulSetKind)),
    read('objects/volume-claims.json', persistentVolumeClaimKind, ofCluster(persistentVolumeClaimKind)),
    read('objects/disruption-budget.json', podDisruptionBudgetKind, ofCluster(podDisruptionBudgetKind)),
    read('objects/services.json', serviceKind, ofCluster(serviceKind)),
    read('objects/endpoint-slices.json', endpointSliceKind, ofCluster(endpointSliceKind)),
  ]);
  const existing = [pods, ...children].flatMap(({ kind, items }) =>
    items.map(({ metadata }) => ({ kind, name: metadata.name })),
  );
  const others = await Promise.all([
    read('objects/events.json', eventKind, async () => {
      const { items } = await api.list(eventKind, { namespace });
      return items.filter(({ regarding }) => isOwnObject(regarding ?? {}, name, existing)).sort(byTime);
    }),
    read('objects/nodes.json', nodeKind, () =>
      Promise.all([...nodes].sort().map((node) => api.get(nodeKind, { namespace: '', name: node }))),
    ),
    read('operator/pods.json', podKind, async () => {
      const { pods: found, obstacle } = await operator;
      if (obstacle !== null) throw new Error(obstacle);
      return found;
    }),
    read('operator/leases.json', leaseKind, async () => {
      const { pods: found } = await operator;
      const home = found[0]?.metadata.namespace;
      const leases = home === undefined ? [] : (await api.list(leaseKind, { namespace: home })).items;
      return leases.filter(({ spec }) => found.some(({ metadata }) => spec?.holderIdentity?.startsWith(metadata.name)));
    }),
  ]);
  return [pods, ...children, ...others];
}

function byTime(a: Stored<KubeObject>, b: Stored<KubeObject>): number {
  const timeOf = ({ metadata }: Stored<KubeObject>): string => `${metadata.creationTimestamp ?? ''} ${metadata.name}`;
  return timeOf(a) < timeOf(b) ? -1 : 1;
}

/** The parts of the report that hold the output of the `status` and `plan` commands. */
function commandOutputParts({ kubernetes, cluster, access }: Collecting, scrub: Scrub): Part[] {
  const { namespace, name } = cluster.metadata;
  return [
    { path: 'status.txt', read: async () => scrub(text(clusterLines(cluster, Date.now()))) },
    {
      path: 'plan.txt',
      read: async () => {
        const current = await kubernetes.api.get(raftClusterKind, { namespace, name });
        if (current === null) throw new Error('the RaftCluster no longer exists');
        const { observed, templateHashes } = await observeNow(kubernetes, current, current, access.members);
        return scrub(text(forecastLines(name, forecast(observed, templateHashes))));
      },
    },
  ];
}

function memberParts({ access }: Collecting, { metadata: { name } }: Stored<Pod>, scrub: Scrub): Part[] {
  return [
    { path: `members/${name}/status.json`, read: async () => json(scrubbed(await access.members.status(name), scrub)) },
    {
      path: `members/${name}/metrics.txt`,
      read: async () => maskPrefixes(await get(access.fetch, `${access.healthUrl(name)}/metrics`)),
    },
  ];
}

function operatorMetrics({ kubernetes, cluster }: Collecting, { metadata: { name, namespace } }: Stored<Pod>): Part {
  return {
    path: `operator/${name}/metrics.txt`,
    read: async () => {
      const { fetch, close } = memberFetch(kubernetes.server, null);
      try {
        const metrics = await get(fetch, `http://${name}.operator.${namespace}.svc:${OPERATOR_PORT}/metrics`);
        return ownOperatorMetrics(metrics, cluster.metadata);
      } finally {
        await close();
      }
    },
  };
}

function logParts(
  { kubernetes, cluster, tailLines, signal }: Collecting,
  { metadata: { name, namespace = '' }, status }: Stored<Pod>,
  container: string,
  source: LogSource,
  scrub: Scrub,
): Part[] {
  const directory = source === 'Member' ? 'members' : 'operator';
  const log = (path: string, previous: boolean): Part => ({
    path: `${directory}/${name}/${path}`,
    read: async () => {
      const clean: string[] = [];
      const options = { container, tailLines, ...(previous ? { previous } : {}) };
      for await (const line of podLog(kubernetes, { namespace, name }, options, signal))
        if (source === 'Member' || isOwnOperatorLine(line, cluster.metadata))
          clean.push(cleanLogLine(line, source, scrub));
      return text(clean);
    },
  });
  const restarts = status?.containerStatuses?.find((one) => one.name === container)?.restartCount ?? 0;
  return [log('log.txt', false), ...(restarts > 0 ? [log('log-before-restart.txt', true)] : [])];
}

async function get(fetch: MemberAccess['fetch'], url: string): Promise<string> {
  const idle = new AbortController();
  const timer = setTimeout(() => idle.abort(new Error(`no data for ${IDLE_TIMEOUT_MS / 1000} s`)), IDLE_TIMEOUT_MS);
  try {
    const response = await fetch(url, { signal: idle.signal });
    if (!response.ok) throw new Error(`HTTP ${response.status}`);
    return new TextDecoder().decode(await readBytes(response, () => timer.refresh()));
  } finally {
    clearTimeout(timer);
  }
}

function json(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}

function text(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}
