/**
 * A fake of the Kubernetes features that `kubectl quorate drill` uses:
 * - a RaftCluster with three pods, each of which is recreated with a new UID when it is deleted
 * - a Job whose log imitates the writers (the drill's test clients)
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { DrillEvent, Report } from '../../../cli/drill/report/events.ts';
import type { RaftCluster } from '../../../operator/api/types.ts';
import { KubeError } from '../../../operator/kube/errors.ts';
import type { KubeErrorCode, KubeObject, ObjectName } from '../../../operator/kube/types.ts';
import { clusterOf } from '../../../operator/resources/testing/specs.ts';
import type { Kubernetes } from '../../access/kubernetes.ts';

export type Script = {
  /** The number of faults after which the writers finish. `why` is the problem that they then report. */
  readonly endAt: number;
  readonly why?: string;
  /** Whether the writers are killed at that point and report nothing. */
  readonly isKilled?: boolean;
  /** Whether a deleted pod is recreated. */
  readonly heals?: boolean;
  /** The last log line of the container that restores a backup, if the restore fails. */
  readonly restoreFailure?: string;
  /** The Job's warning event, if the API server rejects its pod. */
  readonly podRefusal?: string;
  /** The errors with which the first eviction attempts fail. */
  readonly evictionFailures?: readonly KubeErrorCode[];
};

const STEP_MS = 1;
/** A replaced pod is listed again after this many list requests. */
const AWAY = 2;

export class FakeKubernetes {
  /** The actions performed, in order. */
  readonly actions: string[] = [];
  readonly cluster: RaftCluster;
  readonly #script: Script;
  readonly #pods = new Map(['db-0', 'db-1', 'db-2'].map((name) => [name, { uid: 1, away: 0 }]));
  readonly #evictionFailures: KubeErrorCode[];
  readonly #jobs = new Set<string>();
  #faults = 0;

  constructor(script: Script) {
    this.#script = script;
    this.#evictionFailures = [...(script.evictionFailures ?? [])];
    const time = '2026-01-02T03:04:05Z';
    this.cluster = clusterOf(
      { replicas: 3 },
      {
        observedGeneration: 1,
        image: 'quorate:1',
        leader: 'db-0',
        plan: { action: 'Steady', subject: '', reason: 'the cluster matches its spec', blockers: [], since: time },
        conditions: [{ type: 'Ready', status: 'True', reason: 'Healthy', message: 'well', lastTransitionTime: time }],
      },
    );
  }

  /** The part of the plugin's Kubernetes access that a drill uses. */
  get access(): Kubernetes {
    return { api: this, requests: this, deadlineMs: 1_000 } as unknown as Kubernetes;
  }

  /** The current number of Jobs. */
  get jobs(): number {
    return this.#jobs.size;
  }

  transferLeader(): Promise<boolean> {
    this.#note('transfer');
    return Promise.resolve(true);
  }

  create(_kind: unknown, object: KubeObject): Promise<object> {
    this.#jobs.add(object.metadata!.name!);
    return Promise.resolve({ ...object, metadata: { ...object.metadata, uid: 'job' } });
  }

  delete({ kind }: { readonly kind: string }, { name }: ObjectName): Promise<string> {
    if (kind === 'Job') this.#jobs.delete(name);
    else this.#replace(`delete ${name}`, [name]);
    return Promise.resolve('Accepted');
  }

  evict({ name }: ObjectName): Promise<object> {
    const failure = this.#evictionFailures.shift();
    if (failure !== undefined) return Promise.reject(new KubeError(failure, `evict Pod apps/${name}: it failed`));
    this.#replace(`evict ${name}`, [name]);
    return Promise.resolve({ outcome: 'Evicted' });
  }

  patch(_kind: unknown, _name: unknown, patch: { readonly spec: object }): Promise<object> {
    this.#replace(`patch ${Object.keys(patch.spec)}`, [...this.#pods.keys()]);
    return Promise.resolve(this.cluster);
  }

  get({ kind }: { readonly kind: string }): Promise<object | null> {
    if (kind !== 'Pod') return Promise.resolve(this.cluster);
    return Promise.resolve(this.jobs > 0 ? this.#jobPod() : null);
  }

  list({ kind }: { readonly kind: string }, { labelSelector }: { readonly labelSelector: string }): Promise<object> {
    const { podRefusal: note } = this.#script;
    const event = { metadata: { creationTimestamp: new Date().toISOString() }, note };
    if (note !== undefined) return Promise.resolve({ items: kind === 'Event' ? [event] : [] });
    if (labelSelector.startsWith('job-name=')) return Promise.resolve({ items: [this.#jobPod()] });
    const items = [...this.#pods].flatMap(([name, pod]) => {
      if (pod.away > 0 && this.#script.heals !== false) pod.away--;
      const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
      return pod.away > 0 ? [] : [{ metadata: { name, uid: `${name} ${pod.uid}` }, status }];
    });
    return Promise.resolve({ items });
  }

  /** The log of a container in the Job's pod. */
  stream({ path }: { readonly path: string }, signal: AbortSignal): AsyncIterable<Buffer> {
    const { restoreFailure } = this.#script;
    return path.includes('container=command') ? this.#writers(signal) : once(restoreFailure ?? '');
  }

  async *#writers(signal: AbortSignal): AsyncGenerator<Buffer, void, undefined> {
    const { endAt, why } = this.#script;
    yield line({ kind: 'Began', time_ms: 0, writers: 4, members: [...this.#pods.keys()] });
    // The writers stop early and report when their Job is deleted.
    for (let writes = 1, reported = 0; this.#faults < endAt && this.jobs > 0; writes++) {
      await sleep(STEP_MS, undefined, { signal });
      // Each fault produces a gap (a pause in writes) of a different length.
      if (reported < this.#faults)
        yield line({ kind: 'Gap', time_ms: 0, gap_ms: 100 * ++reported, stalled_ms: 0, errors: [] });
      else yield line({ kind: 'Progress', time_ms: 0, writes, reads: writes });
    }
    if (this.#script.isKilled) return;
    const report: Report = {
      ...(why === undefined ? { verdict: 'PASSED' } : { verdict: 'FAILED', why }),
      cluster_id: 'a',
      members: [],
      began: '',
      ended: '',
      writes: 1,
      reads: 1,
      gaps: [],
    };
    yield line({ kind: 'Ended', time_ms: 0, ...report });
  }

  #jobPod(): object {
    const hasFailed = this.#script.restoreFailure !== undefined;
    const hasEnded = this.#faults >= this.#script.endAt;
    const state = hasFailed ? { waiting: {} } : hasEnded ? { terminated: { exitCode: 0 } } : { running: {} };
    return {
      metadata: { namespace: 'apps', name: 'drill', uid: 'drill' },
      status: {
        phase: hasFailed ? 'Failed' : 'Running',
        // A service mesh sidecar starts before the command and keeps running after it.
        containerStatuses: [
          { name: 'mesh', state: { running: {} } },
          { name: 'command', state },
        ],
        ...(hasFailed ? { initContainerStatuses: [{ name: 'fetch', state: { terminated: { exitCode: 1 } } }] } : {}),
      },
    };
  }

  #replace(action: string, names: readonly string[]): void {
    for (const name of names) {
      const pod = this.#pods.get(name)!;
      pod.uid++;
      pod.away = AWAY;
    }
    this.#note(action);
  }

  #note(action: string): void {
    this.#faults++;
    this.actions.push(action);
  }
}

function line(event: DrillEvent): Buffer {
  return Buffer.from(`2026-01-02T03:04:05Z ${JSON.stringify(event)}\n`);
}

async function* once(text: string): AsyncGenerator<Buffer, void, undefined> {
  yield Buffer.from(`2026-01-02T03:04:05Z ${text}\n`);
}
