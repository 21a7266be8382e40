/** The whole operator, with its queues, on a simulated API server that runs no controllers and no pods. */
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { type RaftClusterSpecInput, raftClusterSpec } from '../../operator/api/spec.ts';
import { apiVersion } from '../../operator/api/types.ts';
import type { EventNote } from '../../operator/kube/types.ts';
import { raftUserKind } from '../../operator/observe/user-kind.ts';
import { Operator } from '../../operator/operator.ts';
import { createLog } from '../../operator/telemetry/logging.ts';
import { createOperatorMetrics } from '../../operator/telemetry/metrics.ts';
import { ManualClock } from '../harness/manual-clock.ts';
import { type Fields, type Live, ObjectStore } from './simulation/object-store.ts';
import { watchStore } from './simulation/operator-caches.ts';
import { FaultInjector, SimApi } from './simulation/sim-api.ts';
import { PromptCache } from './simulation/stale-cache.ts';
import { NAME, NAMESPACE, StoredCluster } from './simulation/stored-cluster.ts';
import { auditWrites } from './simulation/write-audit.ts';

const metrics = createOperatorMetrics();

export class OperatorWorld {
  readonly clock: ManualClock = new ManualClock();
  readonly store: ObjectStore = new ObjectStore(() => new Date(this.clock.wallMs()).toISOString());
  readonly cluster: StoredCluster = new StoredCluster(this.store);
  readonly events: EventNote[] = [];
  readonly refusedKinds: Set<string> = new Set();
  readonly api: SimApi = new SimApi(
    this.store,
    new FaultInjector(
      () => 0,
      () => undefined,
    ),
    { refusedKinds: this.refusedKinds, mutated: (_, written) => written, wrote: () => undefined },
    new Map(),
    () => ({ outcome: 'Absent' }),
  );
  readonly #unsafeWrites: string[] = [];

  constructor(spec: RaftClusterSpecInput) {
    this.create('RaftCluster', NAME, { spec: raftClusterSpec.parse(spec) });
  }

  create(kind: string, name: string, fields: Fields, metadata: Fields = {}): Live {
    return this.store.create({ apiVersion, kind, metadata: { namespace: NAMESPACE, name, ...metadata }, ...fields });
  }

  get(kind: string, name: string): Live | null {
    return this.store.get(kind, NAMESPACE, name);
  }

  patch(kind: string, name: string, patch: Fields): Live {
    return this.store.patch(kind, NAMESPACE, name, patch);
  }

  /** Starts an operator, which reconciles every cluster once in each queue. */
  async start(): Promise<Operator> {
    const operator = new Operator({
      api: auditWrites(this.api, this.#unsafeWrites),
      caches: { ...watchStore(this.store), users: new PromptCache(raftUserKind, this.store, null) },
      leadership: { isLeader: true, validUntilMs: Number.POSITIVE_INFINITY },
      clock: this.clock,
      random: () => 0.5,
      log: createLog('silent'),
      metrics,
      events: { record: (_, note) => void this.events.push(note) },
      image: 'quorate:1',
      operatorName: 'system/operator',
      namespace: null,
      operatorNamespace: 'system',
      clusterDomain: 'cluster.local',
      workers: 2,
      chartInstallsAlerts: false,
    });
    operator.lead();
    await setImmediate();
    this.clock.advance(50);
    return operator;
  }

  /** Runs one operator after another until no object changes. */
  async settle(): Promise<void> {
    for (let round = 0; round < 30; round++) {
      const before = this.store.state;
      await (await this.start()).stop();
      assert.deepEqual(this.#unsafeWrites, []);
      if (this.store.state === before) return;
    }
    throw new Error(`the operator keeps writing: ${this.events.at(-1)?.message}`);
  }
}
