/** Drives a scenario through handwritten observations, for situations that the model world lacks. */
import assert from 'node:assert/strict';
import type { ApiStatus } from '../../../client/api/status.ts';
import { withRestoreApplied } from '../../api/restore.ts';
import { type RaftClusterSpecInput, raftClusterSpec } from '../../api/spec.ts';
import type { RaftCluster, RaftClusterStatus } from '../../api/types.ts';
import { settledOf } from '../../observe/testing/healthy.ts';
import type { Observed, ObservedInstance, PodView, VolumeView } from '../../observe/types.ts';
import { effectOf } from '../../plan/action-effect.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { decide } from '../decide.ts';
import { show, type Transcript } from './transcript.ts';

/** Null removes the part. */
type InstanceChange = {
  readonly pod?: Partial<PodView> | null;
  readonly volume?: Partial<VolumeView> | null;
  readonly reports?: Partial<ApiStatus>;
} & Partial<Pick<ObservedInstance, 'report' | 'warning'>>;

type Change = {
  readonly spec?: RaftClusterSpecInput;
  readonly status?: RaftClusterStatus;
  readonly metadata?: Partial<RaftCluster['metadata']>;
  /** By ordinal. */
  readonly voters?: Readonly<Record<number, InstanceChange>>;
  readonly afterSeconds?: number;
} & Partial<Omit<Observed, 'cluster'>>;

const MAX_RECONCILIATIONS = 20;

/** Starts as the healthy cluster `db`. Only the operator's status writes and volume marks take effect. */
export class ScriptedCluster {
  readonly #transcript: Transcript;
  #spec: RaftClusterSpecInput;
  #observed: Observed;

  constructor(transcript: Transcript, spec: RaftClusterSpecInput = {}) {
    this.#transcript = transcript;
    this.#spec = { storage: { size: '1Gi' }, ...spec };
    this.#observed = settledOf(this.#spec, {});
    transcript.say(`A healthy cluster runs with ${show(spec)}`);
    transcript.mute(() => this.#reconcile());
  }

  get nowMs(): number {
    return this.#observed.nowMs;
  }

  /** Changes the observation, and reconciles until the operator has nothing more to record or mark. */
  observe(description: string, { spec, status, metadata, voters, afterSeconds = 0, ...fields }: Change): this {
    this.#transcript.say(description);
    this.#spec = { ...this.#spec, ...spec };
    const { cluster, instances, nowMs } = { ...this.#observed, ...fields };
    const generation = cluster.metadata.generation + (spec === undefined ? 0 : 1);
    this.#observed = {
      ...this.#observed,
      ...fields,
      nowMs: nowMs + afterSeconds * 1000,
      instances: instances.map((instance) => changed(instance, voters?.[instance.ordinal] ?? {})),
      cluster: {
        ...cluster,
        metadata: { ...cluster.metadata, generation, ...metadata },
        spec: raftClusterSpec.parse(this.#spec),
        status: { ...cluster.status, ...status },
      },
    };
    for (let count = 1; this.#reconcile(); count++)
      assert(count < MAX_RECONCILIATIONS, `the operator does not settle after "${description}"`);
    return this;
  }

  wait(seconds: number): this {
    return this.observe(`The clock advances by ${seconds} s`, { afterSeconds: seconds });
  }

  /** @returns whether the action took effect */
  #reconcile(): boolean {
    const { cluster } = this.#observed;
    const view = viewOf({ ...this.#observed, cluster: withRestoreApplied(cluster) });
    const decision = decide(view);
    const status = this.#transcript.record(view, decision, cluster.status);
    this.#observed = { ...this.#observed, cluster: { ...cluster, status } };
    const { action } = decision;
    if (action?.kind !== 'MarkVolume') return action?.kind === 'Record';
    const effect = effectOf(action, cluster.metadata);
    assert(effect.kind === 'VolumesChanged');
    const mark = (instance: ObservedInstance): ObservedInstance =>
      instance.volume?.name === action.volume.name ? changed(instance, { volume: effect.fields }) : instance;
    this.#observed = { ...this.#observed, instances: this.#observed.instances.map(mark) };
    return true;
  }
}

/** The same change for the three voters. */
export function everyVoter(change: InstanceChange): Readonly<Record<number, InstanceChange>> {
  return { 0: change, 1: change, 2: change };
}

/** A RaftCluster that the user has just created. */
export const justCreated: Change = {
  status: { hasFormed: undefined, clusterID: undefined, members: undefined, originalClaims: undefined },
  origin: { kind: 'Unmarked' },
  sets: { Voters: null, Readers: null },
  instances: [],
  configuration: null,
  comparison: { kind: 'Unknown' },
  pdb: null,
};

function changed(instance: ObservedInstance, { pod, volume, reports, ...fields }: InstanceChange): ObservedInstance {
  const { report } = { ...instance, ...fields };
  return {
    ...instance,
    ...fields,
    pod: pod === null ? null : instance.pod && { ...instance.pod, ...pod },
    volume: volume === null ? null : instance.volume && { ...instance.volume, ...volume },
    report: report?.kind === 'Responded' ? { ...report, status: { ...report.status, ...reports } } : report,
  };
}
