/** The traffic that runs beside every test: `quorate drill` in a pod, questioned through its log, which judges at the end. */
import assert from 'node:assert/strict';
import type { DrillEvent } from '../../cli/drill/events.ts';
import type { Gap } from '../../cli/drill/gaps.ts';
import { eventually, type Kubectl } from './kubectl.ts';
import { restrictedPod } from './restricted-pod.ts';

export type TrafficOptions = {
  /** How many members the traffic knows by name. Default: 3. */
  readonly members?: number;
  /** The node on which it runs, when others are to break. */
  readonly node?: string;
  /** `NAME:PASSWORD` of one with the role root, where the cluster has users. Default: it shows the administrative token. */
  readonly user?: string;
};

/** A selector for `kubectl drain --pod-selector=` that leaves the traffic's own pods where they are. */
export const notTraffic = 'app!=traffic';

const TOKEN_DIRECTORY = '/token';

export class Traffic {
  readonly #kubectl: Kubectl;
  readonly #pod: string;

  private constructor(kubectl: Kubectl, pod: string) {
    this.#kubectl = kubectl;
    this.#pod = pod;
  }

  /** Resolves once writes are acknowledged. The pods of the cluster are tried before its Service, as a careful user does. */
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
            // More writers keep a processor busy that members, and the tests beside these, need.
            '--writers=2',
            `--endpoints=${endpoints.join()}`,
            options.user === undefined ? `--token-file=${TOKEN_DIRECTORY}/token` : `--user=${options.user}`,
          ],
          // The writers get more processor time than members, so that a pause which they measure is the cluster's and not their own.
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
      // The drill gives the members a minute to be well.
      120_000,
      async () => (await traffic.#writes()) > 0,
      async () => `${await kubectl.run(['describe', 'pod', pod])}\n${await kubectl.run(['logs', pod]).catch(String)}`,
    );
    return traffic;
  }

  /** The longest gap among those that touch the time since `sinceMs`; null when none is worth a line. */
  async longestGap(sinceMs: number): Promise<Gap | null> {
    const gaps = (await this.#news()).filter((news) => news.kind === 'Gap');
    const [longest] = gaps.filter(({ time_ms }) => time_ms >= sinceMs).sort((a, b) => b.gap_ms - a.gap_ms);
    return longest ?? null;
  }

  /** Waits until writes are acknowledged that began after this call. */
  async goesOn(timeoutMs = 60_000): Promise<void> {
    const before = await this.#writes();
    await eventually('acknowledged writes', timeoutMs, async () => (await this.#writes()) > before + 20);
  }

  /**
   * Ends the traffic; fails if anything that was acknowledged is lost, a read went back, a write was applied twice, or a call
   * was not answered within a minute.
   */
  async verify(): Promise<void> {
    // Where the drill has failed, its pod has ended and takes no signal: its reason is what the test shall tell.
    await this.#news();
    await this.#kubectl.run(['exec', this.#pod, '--', 'node', '-e', 'process.kill(1, "SIGTERM")']);
    // A pod that is deleted while the drill tidies up leaves the lock that keeps the next drill away.
    await eventually('the end of the traffic', 120_000, async () => {
      await this.#news();
      return (await this.#kubectl.get('pod', this.#pod))?.status.phase === 'Succeeded';
    });
    await this.#kubectl.run(['delete', 'pod', this.#pod, '--wait=false']);
  }

  /** Waits until the cluster refuses writes because it follows another one, and returns how many it had acknowledged. */
  async untilFollowing(): Promise<number> {
    const report = await eventually('the writes to be refused', 120_000, async () =>
      (await this.#told()).find((news) => news.kind === 'Ended'),
    );
    assert.match(report.why ?? '', /^(?:lease \d+: )?this cluster follows cluster /);
    return report.writes;
  }

  async #writes(): Promise<number> {
    return (await this.#news()).findLast((news) => news.kind === 'Progress')?.writes ?? 0;
  }

  /** What was told so far. Fails once the drill has. */
  async #news(): Promise<readonly DrillEvent[]> {
    const told = await this.#told();
    const report = told.find((news) => news.kind === 'Ended');
    if (report?.verdict === 'FAILED') assert.fail(`the traffic has failed: ${report.why}`);
    return told;
  }

  async #told(): Promise<readonly DrillEvent[]> {
    const log = await this.#kubectl.read(`/api/v1/namespaces/${this.#kubectl.namespace}/pods/${this.#pod}/log`);
    return log
      .split('\n')
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line) as DrillEvent);
  }
}
