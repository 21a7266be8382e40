/**
 * An application for tests: ten of etcd's Go clients in a pod, each with one connection to the client Service. Unlike
 * the traffic, they add no retries, so they report every error that a user's code would see.
 */
import assert from 'node:assert/strict';
import path from 'node:path';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { command, eventually, type Kubectl } from './kubectl.ts';
import { loadProgramImage } from './program-image.ts';
import type { RaftClusterUnderTest } from './raft-cluster.ts';
import { restrictedPod } from './restricted-pod.ts';

export type ApplicationOptions = {
  /** The number of members behind the Service. Each starts with some of the clients. Default: 3. */
  readonly members?: number;
  /** The node to run on, for tests that break other nodes. */
  readonly node?: string;
  /** The Secret of a RaftUser that may write below `application/`. */
  readonly secretName?: string;
  /** Each client holds one lock for each of these TTLs. Default: 10. */
  readonly leaseSeconds?: readonly number[];
};

const OPERATIONS = ['Put', 'Read', 'SerializableRead', 'Watch'] as const;
type Operation = (typeof OPERATIONS)[number];

/** The `progress` of test/etcd/clientv3/application/client.go. */
export type ClientProgress = {
  readonly successes: Readonly<Record<Operation, number>>;
  readonly member: string;
  readonly lastMoveMs: number;
  readonly longestPutGapMs: number;
};

export type Failure = {
  readonly kind: 'Failure';
  readonly time: string;
  readonly client: number;
  readonly operation: Operation | 'Lock';
  readonly error: string;
};

type ApplicationEvent = Failure | { readonly kind: 'Progress'; readonly clients: readonly ClientProgress[] };

const POD = 'application';
const SOURCE = path.join(import.meta.dirname, '../etcd/clientv3/application');

let image: Promise<string> | undefined;

async function buildImage(): Promise<string> {
  await using work = await temporaryDirectory();
  const program = path.join(work.path, 'application');
  await command('go', ['build', '-C', SOURCE, '-buildvcs=false', '-ldflags=-s -w', '-o', program]);
  return await loadProgramImage(program);
}

export class Application {
  readonly #kubectl: Kubectl;

  private constructor(kubectl: Kubectl) {
    this.#kubectl = kubectl;
  }

  /** Resolves once every client holds its locks. */
  static async start({ kubectl, name }: RaftClusterUnderTest, options: ApplicationOptions = {}): Promise<Application> {
    const { members = 3, node, secretName, leaseSeconds = [10] } = options;
    image ??= buildImage();
    const connection =
      secretName === undefined
        ? { env: [{ name: 'ETCDCTL_ENDPOINTS', value: `http://${name}.${kubectl.namespace}.svc:2379` }] }
        : {
            envFrom: [{ secretRef: { name: secretName } }],
            volumeMounts: [{ name: 'user', mountPath: '/etc/quorate' }],
          };
    await kubectl.apply(
      restrictedPod(
        // The label exempts the pod from drains.
        { name: POD, labels: { app: 'traffic' } },
        {
          image: await image,
          command: ['application', `--members=${members}`, ...leaseSeconds.map((ttl) => `--lease-seconds=${ttl}`)],
          ...connection,
        },
        { nodeName: node, volumes: secretName === undefined ? [] : [{ name: 'user', secret: { secretName } }] },
      ),
    );
    const application = new Application(kubectl);
    await application.#untilClients('the application to start', () => true);
    return application;
  }

  clients(): Promise<readonly ClientProgress[]> {
    return this.#untilClients('a report of the application', () => true);
  }

  async failures(): Promise<readonly Failure[]> {
    return (await this.#events()).filter((event) => event.kind === 'Failure');
  }

  /** Waits until every client has completed each operation `count` more times. A client makes 2.5 calls per second. */
  async untilServed(operations: readonly Operation[] = OPERATIONS, count = 4): Promise<readonly ClientProgress[]> {
    const before = await this.clients();
    return this.#untilClients(`every client to complete ${operations.join(', ')}`, ({ successes }, id) =>
      operations.every((operation) => successes[operation] >= before[id]!.successes[operation] + count),
    );
  }

  /** Fails if a client is stuck, or has ever had a failed call, an ended watch or a lost lock. */
  async assertUndisturbed(): Promise<void> {
    await this.untilServed();
    const failures = (await this.failures()).map((failure) => JSON.stringify(failure));
    assert.equal(
      failures.length,
      0,
      [`the application had ${failures.length} failures:`, ...failures.slice(0, 20)].join('\n'),
    );
  }

  async stop(): Promise<void> {
    await this.#kubectl.run(['delete', 'pod', POD, '--wait=false']);
  }

  #untilClients(
    what: string,
    check: (client: ClientProgress, id: number) => boolean,
  ): Promise<readonly ClientProgress[]> {
    return eventually(
      what,
      120_000,
      async () => {
        const clients = (await this.#events()).findLast((event) => event.kind === 'Progress')?.clients;
        return clients?.every(check) === true && clients;
      },
      () => this.#kubectl.run(['logs', POD, '--tail=20']),
      500,
    );
  }

  /** Fails if the application has exited, as it does after a stale read or a gap in a watch. */
  async #events(): Promise<readonly ApplicationEvent[]> {
    const phase = (await this.#kubectl.get('pod', POD))?.status.phase;
    const lines = (await this.#kubectl.readLog(POD)).split('\n');
    assert.notEqual(phase, 'Failed', `the application has exited:\n${lines.slice(-5).join('\n')}`);
    // The log of etcd's client is JSON too, but has no `kind`.
    return lines.filter((line) => /^\{.*"kind":/.test(line)).map((line) => JSON.parse(line) as ApplicationEvent);
  }
}
