/** Drives a scenario through the model world, in which Kubernetes and the members react to the operator's actions. */
import assert from 'node:assert/strict';
import { type RaftClusterSpecInput, raftClusterSpec } from '../../api/spec.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../decide.ts';
import { untilQuiet } from './model-checker.ts';
import { show, type Transcript } from './transcript.ts';
import { faultMoves, loseStatus, repairMoves } from './transitions.ts';
import { newWorld, type World } from './world.ts';

/** Each step ends when both the operator and the world are idle. */
export class ModeledCluster {
  readonly world: World;
  readonly #transcript: Transcript;
  #spec: RaftClusterSpecInput;
  #status: RaftClusterStatus = {};

  private constructor(transcript: Transcript, spec: RaftClusterSpecInput) {
    this.#transcript = transcript;
    this.#spec = { storage: { size: '1Gi' }, ...spec };
    this.world = newWorld(raftClusterSpec.parse(this.#spec), Infinity);
  }

  static create(transcript: Transcript, spec: RaftClusterSpecInput = {}): ModeledCluster {
    return new ModeledCluster(transcript, spec).step(`The user creates a RaftCluster with ${show(spec)}`, () => {});
  }

  /** Omits the bootstrap from the transcript. */
  static running(transcript: Transcript, spec: RaftClusterSpecInput = {}): ModeledCluster {
    const cluster = new ModeledCluster(transcript, spec);
    transcript.say(`A healthy cluster runs with ${show(spec)}`);
    untilQuiet(cluster.world, decide, []);
    transcript.mute(() => cluster.#settle());
    return cluster;
  }

  edit(change: RaftClusterSpecInput): this {
    this.#spec = { ...this.#spec, ...change };
    return this.step(`The user sets ${show(change)}`, (world) => {
      world.spec = raftClusterSpec.parse(this.#spec);
    });
  }

  /** Makes the faults or repairs of transitions.ts that have these names, all at once. */
  suffer(...names: readonly string[]): this {
    return this.step(names.join('; '), (world) => {
      for (const name of names) {
        const move = [...faultMoves(world), ...repairMoves(world), loseStatus].find((one) => one.name === name);
        assert(move !== undefined, `the model has no move "${name}" now`);
        move.apply(world);
      }
    });
  }

  step(description: string, change: (world: World) => void): this {
    this.#transcript.say(description);
    change(this.world);
    this.#settle();
    return this;
  }

  #settle(): void {
    untilQuiet(
      this.world,
      (view) => {
        const decision = decide(view);
        // The model keeps only the status fields that the rules read.
        const { conditions, plan, observedGeneration, lastGoodImage, currentVersion, learners } = this.#status;
        const computed = { conditions, plan, observedGeneration, lastGoodImage, currentVersion, learners };
        this.#status = this.#transcript.record(view, decision, { ...view.status, ...computed });
        return decision;
      },
      [],
    );
  }
}
