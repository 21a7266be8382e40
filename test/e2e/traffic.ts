/** Background traffic for tests: `quorate drill` in a pod. Its log reports progress and the final verdict. */
import assert from 'node:assert/strict';
import type { DrillEvent } from '../../cli/drill/report/events.ts';
import type { Gap } from '../../cli/drill/report/gaps.ts';
import { eventually, type Kubectl } from './kubectl.ts';
import { restrictedPod } from './restricted-pod.ts';

export type TrafficOptions = {
  /** The number of members that the traffic addresses by name. Default: 3. */
  readonly members?: number;
  /** The node to run on, for tests that break other nodes. */
  readonly node?: string;
  /** `NAME:PASSWORD` of a user with the root role, if the cluster has users. By default, the admin token is used. */
  readonly user?: string;
};

/** A selector for `kubectl drain --pod-selector=` that excludes the traffic pods. */
export const notTraffic = 'app!=traffic';

const TOKEN_DIRECTORY = '/token';

export class Traffic {
  readonly #kubectl: Kubectl;
  readonly #pod: string;

  private constructor(kubectl: Kubectl, pod: string) {
    this.#kubectl = kubectl;
    this.#pod = pod;
  }

  /** Resolves once writes are acknowledged. The traffic tries the cluster's pods before its Service. */
  static async start(kubectl: Kubectl, image: string, cluster: string, options: TrafficOptions = {}): Promise<Traffic> {
    const pod = `traffic-${cluster}`;
    const endpoints = Array.from(
      { length: options.members ?? 3 },
      (_, ordinal) => `http://${cluster}-${ordinal}.${cluster}-peers.${kubectl.namespace}.svc:2379`,
    );
    endpoints.push(`http://${cluster}.${kubectl.namespace}.svc:2379`);
    await kubectl.apply(
      restrictedPod(
        { name: pod, labels: { app: 'traffic' } },
        {
          image,
          args: [
            'drill',
            '--json',
            // More writers would take CPU from the members and from concurrent tests.
            '--writers=2',
            `--endpoints=${endpoints.join()}`,
            options.user === undefined ? `--token-file=${TOKEN_DIRECTORY}/token` : `--user=${options.user}`,
          ],
          // The writers request more CPU than members, so that a measured pause is the cluster's and not their own.
          resources: { requests: { cpu: '500m', memory: '64Mi' } },
          volumeMounts: [{ name: 'token', mountPath: TOKEN_DIRECTORY }],
        },
        {
          ...(options.node === undefined ? {} : { nodeName: options.node }),
          terminationGracePeriodSeconds: 60,
          volumes: [{ name: 'token', secret: { secretName: `${cluster}-admin-token` } }],
        },
      ),
    );
    const traffic = new Traffic(kubectl, pod);
    await eventually(
      'the first acknowledged writes',
      // The drill waits up to a minute for healthy members.
      120_000,
      async () => (await traffic.#writes()) > 0,
      async () => `${await kubectl.run(['describe', 'pod', pod])}\n${await kubectl.run(['logs', pod]).catch(String)}`,
    );
    return traffic;
  }

  /** The longest gap that overlaps the time since `sinceMs`; null if none was long enough to report. */
  async longestGap(sinceMs: number): Promise<Gap | null> {
    const gaps = (await this.#news()).filter((news) => news.kind === 'Gap');
    const [longest] = gaps.filter(({ time_ms }) => time_ms >= sinceMs).sort((a, b) => b.gap_ms - a.gap_ms);
    return longest ?? null;
  }

  /** Waits until writes that started after this call are acknowledged. */
  async keepsRevisions(timeoutMs = 60_000): Promise<void> {
    const before = await this.#writes();
    await eventually('acknowledged writes', timeoutMs, async () => (await this.#writes()) > before + 20);
  }

  /**
   * Stops the traffic. Fails if an acknowledged write was lost, a read was stale, a write was applied twice, or a
   * request got no response within a minute.
   */
  async verify(): Promise<void> {
    // If the drill has failed, its pod has exited and cannot be signaled. Report the drill's reason instead.
    await this.#news();
    const signaled = this.#kubectl.run(['exec', this.#pod, '--', 'node', '-e', 'process.kill(1, "SIGTERM")']);
    // The exit of process 1 may also kill the command that sent the signal.
    await signaled.catch((error: unknown) => assert.match(String(error), /exit code 137/));
    // Deleting the pod during the drill's cleanup would leave the lock that blocks the next drill.
    await eventually('the end of the traffic', 120_000, async () => {
      await this.#news();
      return (await this.#kubectl.get('pod', this.#pod))?.status.phase === 'Succeeded';
    });
    await this.#kubectl.run(['delete', 'pod', this.#pod, '--wait=false']);
  }

  /** Waits until the cluster rejects writes because it is a standby. Returns the number of acknowledged writes. */
  async untilFollowing(): Promise<number> {
    const report = await eventually('the writes to be refused', 120_000, async () =>
      (await this.#reported()).find((news) => news.kind === 'Ended'),
    );
    assert.match(report.why ?? '', /^(?:lease \d+: )?this cluster (?:follows|was replaced by) cluster /);
    return report.writes;
  }

  async #writes(): Promise<number> {
    return (await this.#news()).findLast((news) => news.kind === 'Progress')?.writes ?? 0;
  }

  /** The drill's events so far. Fails if the drill has failed. */
  async #news(): Promise<readonly DrillEvent[]> {
    const reported = await this.#reported();
    const report = reported.find((news) => news.kind === 'Ended');
    if (report?.verdict === 'FAILED') assert.fail(`the traffic has failed: ${report.why}`);
    return reported;
  }

  async #reported(): Promise<readonly DrillEvent[]> {
    const log = await this.#kubectl.readLog(this.#pod);
    return log
      .split('\n')
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line) as DrillEvent);
  }
}
