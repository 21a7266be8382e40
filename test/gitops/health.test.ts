// @test {"releaseOnly": true}

/**
 * Tests how GitOps tools assess a RaftCluster: kstatus (used by Flux and Helm), and the Argo CD health script in
 * examples/argocd/. The statuses come from the operator's own decision and status functions.
 */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { locationDigest } from '../../operator/api/backup.ts';
import type { RaftCluster, RaftClusterStatus } from '../../operator/api/types.ts';
import { decide } from '../../operator/decide/decide.ts';
import { configurationOf, instanceOf, observedOf, settledOf, startMs } from '../../operator/observe/testing/healthy.ts';
import type { Observed } from '../../operator/observe/types.ts';
import { statusOf } from '../../operator/status/status-of.ts';
import { viewOf } from '../../operator/view/cluster-view.ts';

const SOURCE = fileURLToPath(new URL('health', import.meta.url));
const EXAMPLE = new URL('../../examples/argocd/health.yaml', import.meta.url);

type Verdict = { readonly kstatus: string; readonly argo: string; readonly argoMessage: string };

let directory: string;
let program: string;
let script: string;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-gitops-'));
  program = join(directory, 'health');
  script = join(directory, 'health.lua');
  const { data } = parse(await readFile(EXAMPLE, 'utf8')) as { data: Record<string, string> };
  await writeFile(script, data['resource.customizations.health.quorate.dev_RaftCluster'] ?? '');
  await promisify(execFile)('go', ['build', '-o', program, '.'], { cwd: SOURCE });
});

after(async () => {
  await rm(directory, { recursive: true, force: true });
});

function verdictOn(object: object): Verdict {
  const { status, stdout, stderr } = spawnSync(program, [script], { input: JSON.stringify(object), encoding: 'utf8' });
  assert.equal(status, 0, stderr);
  return JSON.parse(stdout) as Verdict;
}

/** The RaftCluster as the API server would return it after this reconciliation. */
function seen(observed: Observed, previous: RaftClusterStatus = observed.cluster.status): RaftCluster {
  const view = viewOf(observed);
  return { ...observed.cluster, status: statusOf(view, decide(view), previous) };
}

const MINUTE_MS = 60_000;

function withUnavailable(...ordinals: readonly number[]): Observed['instances'] {
  const { instances } = settledOf({}, {});
  return instances.map((instance) =>
    ordinals.includes(instance.ordinal) ? instanceOf(instance.ordinal, { pod: null, report: null }) : instance,
  );
}

/**
 * The RaftCluster after three reconciliations. The second ran a minute after the first, and nothing has changed since.
 */
function seenLater(observed: Observed, minutes: number): RaftCluster {
  const after = (cluster: RaftCluster, passedMinutes: number): RaftCluster =>
    seen({ ...observed, cluster, nowMs: observed.nowMs + passedMinutes * MINUTE_MS });
  return after(after(seen(observed), 1), 1 + minutes);
}

const cases: Readonly<
  Record<
    string,
    { readonly see: () => object; readonly kstatus: string; readonly argo: string; readonly regex: RegExp }
  >
> = {
  'not looked at yet': {
    see: () => ({ ...settledOf({}, {}).cluster, status: { observedGeneration: -1 } }),
    kstatus: 'InProgress',
    argo: 'Progressing',
    regex: /has not observed/,
  },
  forming: {
    see: () =>
      seen(
        settledOf(
          {},
          { hasFormed: false },
          { configuration: null, instances: [], sets: { Voters: null, Readers: null } },
        ),
      ),
    kstatus: 'InProgress',
    argo: 'Progressing',
    regex: /The cluster is bootstrapping/,
  },
  ready: { see: () => seen(settledOf({}, {})), kstatus: 'Current', argo: 'Healthy', regex: /3 of 3 voters are ready/ },
  'ready, with warnings about zones and memory': {
    see: () => {
      const quorumZone = { name: 'a', voters: ['db-0', 'db-1'] };
      return seen(settledOf({ resources: { limits: { memory: '128Mi' } } }, {}, { quorumZone }));
    },
    kstatus: 'Current',
    argo: 'Healthy',
    regex: /3 of 3 voters are ready/,
  },
  scaling: {
    see: () => seen(settledOf({ replicas: 5 }, {}, { configuration: configurationOf(3) })),
    kstatus: 'InProgress',
    argo: 'Progressing',
    regex: /3 of 5 voters have joined/,
  },
  rolling: {
    see: () => seen(settledOf({}, {}, { templateHashes: { Voters: 'next', Readers: 'next' } })),
    kstatus: 'InProgress',
    argo: 'Progressing',
    regex: /db-0/,
  },
  'a member that is away for long': {
    see: () => seenLater(settledOf({}, {}, { instances: withUnavailable(2) }), 5),
    kstatus: 'InProgress',
    argo: 'Degraded',
    regex: /db-2 \(PodMissing\) is not participating/,
  },
  'a change that does not come through': {
    see: () => {
      const [leader, follower, last] = withUnavailable();
      const starting = { isReady: false, phase: 'Pending', waitingReason: 'ImagePullBackOff' } as const;
      const pod = { ...last!.pod!, ...starting, templateHash: 'next' };
      const instances = [leader!, follower!, { ...last!, pod, report: null }];
      const next = { Voters: 'next', Readers: 'next' };
      const observed = settledOf({}, {}, { instances, templateHashes: next });
      const sets = { Voters: { ...observed.sets.Voters!, templateHash: 'next' }, Readers: null };
      return seenLater({ ...observed, sets }, 30);
    },
    kstatus: 'Failed',
    argo: 'Degraded',
    regex: /db-2/,
  },
  'a quorum that is lost for good': {
    see: () => {
      const observed = settledOf(
        {},
        {},
        { instances: withUnavailable(1, 2), configuration: null, configurationError: 'no leader' },
      );
      const quorumRecovery = {
        nonce: 'abc',
        survivors: ['db-0'],
        lost: ['db-1', 'db-2'],
        step: 'Offered' as const,
        since: new Date(startMs).toISOString(),
      };
      const status = { ...observed.cluster.status, quorumRecovery };
      return seen({ ...observed, cluster: { ...observed.cluster, status } });
    },
    kstatus: 'Failed',
    argo: 'Degraded',
    regex: /Quorum is lost.*acknowledge to abc/,
  },
  'a new cluster beside its backups': {
    see: () => {
      const backup = { destination: { volume: { claimName: 'backups' } } };
      const empty = { configuration: null, instances: [], sets: { Voters: null, Readers: null } };
      const observed = settledOf({ backup }, {}, empty);
      const at = new Date(startMs).toISOString();
      const existingBackups = {
        location: locationDigest(observed.cluster.spec.backup!),
        clusters: [{ clusterID: 'c1', from: at, until: at }],
        overlap: false,
      };
      return seen({ ...observed, cluster: { ...observed.cluster, status: { existingBackups } } });
    },
    kstatus: 'Failed',
    argo: 'Degraded',
    regex: /has backups of/,
  },
  'an object that is refused': {
    see: () => {
      const refused = {
        kind: 'PodMonitor',
        name: 'db',
        task: 'create' as const,
        errorMessage: 'a policy',
        advice: 'Ask for it.',
      };
      return seen(settledOf({}, {}, { refused: [refused] }));
    },
    kstatus: 'Current',
    argo: 'Degraded',
    regex: /PodMonitor db: a policy/,
  },
  paused: { see: () => seen(settledOf({ paused: true }, {})), kstatus: 'Current', argo: 'Suspended', regex: /paused/i },
  hibernating: {
    see: () => {
      const hibernation = { replicas: 3, readReplicas: 0 };
      const instances = [0, 1, 2].map((ordinal) => instanceOf(ordinal, { pod: null, report: null }));
      const observed = settledOf({ replicas: 0 }, { hibernation }, { instances, configuration: null });
      const sets = { Voters: { ...observed.sets.Voters!, replicas: 0 }, Readers: null };
      return seenLater({ ...observed, sets }, 600);
    },
    kstatus: 'InProgress',
    argo: 'Suspended',
    regex: /replicas is 0/,
  },
  deleting: {
    see: () => {
      const observed = settledOf({}, {});
      const metadata = { ...observed.cluster.metadata, deletionTimestamp: new Date(startMs).toISOString() };
      return seen({ ...observed, cluster: { ...observed.cluster, metadata } });
    },
    kstatus: 'Terminating',
    argo: 'Progressing',
    regex: /being deleted/,
  },
};

for (const [name, { see, kstatus, argo, regex }] of Object.entries(cases)) {
  test(`${name}: ${kstatus} in Flux, ${argo} in Argo CD`, () => {
    const verdict = verdictOn(see());
    assert.deepEqual([verdict.kstatus, verdict.argo], [kstatus, argo], JSON.stringify(verdict));
    assert.match(verdict.argoMessage, regex);
  });
}

test('a changed spec is in progress until the operator has observed it', () => {
  const cluster = seen(observedOf({ cluster: settledOf({}, {}).cluster }));
  const changed = { ...cluster, metadata: { ...cluster.metadata, generation: 2 } };
  const { kstatus, argo } = verdictOn(changed);
  assert.deepEqual([kstatus, argo], ['InProgress', 'Progressing']);
});
