/** Runs kubectl in the tests' context, and waits for state on the API server. */

import { execFile } from 'node:child_process';
import {
  nodeKind,
  persistentVolumeClaimKind,
  podDisruptionBudgetKind,
  podKind,
  secretKind,
  statefulSetKind,
} from '../../operator/kube/kinds.ts';
import { collectionPath } from '../../operator/kube/paths.ts';
import type { Kind, KubeObject } from '../../operator/kube/types.ts';
import { raftClusterKind } from '../../operator/observe/cluster-kind.ts';
import { raftBackupKind } from '../../operator/observe/jobs/backup-runs.ts';
import { type NotYet, until } from '../harness/until.ts';
import { ApiReader } from './api-reader.ts';

export type KubeJson = {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly generation: number;
    readonly resourceVersion: string;
    readonly creationTimestamp: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  // biome-ignore lint/suspicious/noExplicitAny: objects of many kinds, looked into by tests
  readonly spec?: any;
  // biome-ignore lint/suspicious/noExplicitAny: as above
  readonly status?: any;
  // biome-ignore lint/suspicious/noExplicitAny: as above
  readonly data?: any;
};

/** The kinds that tests wait for, by their singular and plural kubectl names. */
const readKinds: Readonly<Record<string, Kind<KubeObject>>> = {
  node: nodeKind,
  pdb: podDisruptionBudgetKind,
  pod: podKind,
  pods: podKind,
  pvc: persistentVolumeClaimKind,
  raftbackup: raftBackupKind,
  raftcluster: raftClusterKind,
  raftclusters: raftClusterKind,
  secret: secretKind,
  statefulset: statefulSetKind,
};

export class Kubectl {
  readonly context: string;
  readonly namespace: string;
  readonly #reader: ApiReader;

  constructor(context: string, namespace: string) {
    this.context = context;
    this.namespace = namespace;
    this.#reader = new ApiReader(context);
  }

  /** Runs kubectl and returns its standard output. Throws with standard error in the message. */
  run(args: readonly string[], input?: string): Promise<string> {
    return command('kubectl', ['--context', this.context, '--namespace', this.namespace, ...args], input);
  }

  apply(...objects: readonly object[]): Promise<string> {
    return this.run(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
  }

  /** Returns the API server's response body for a path. @throws {Error} if it is not found */
  async read(path: string): Promise<string> {
    const text = await this.#reader.read(path);
    if (text === null) throw new Error(`the API server has nothing under ${path}`);
    return text;
  }

  /** Returns the log of a pod that has one container. */
  readLog(pod: string): Promise<string> {
    return this.read(`${collectionPath(podKind, this.namespace)}/${pod}/log`);
  }

  /** Returns the object, or null if it does not exist. */
  async get(kind: string, name: string): Promise<KubeJson | null> {
    const path = this.#pathOf(kind);
    const text =
      path === null
        ? await this.run(['get', kind, name, '-o', 'json', '--ignore-not-found'])
        : await this.#reader.read(`${path}/${name}`);
    return text === null || text.trim() === '' ? null : (JSON.parse(text) as KubeJson);
  }

  async list(kind: string, selector = ''): Promise<readonly KubeJson[]> {
    const path = this.#pathOf(kind);
    const text =
      path === null
        ? await this.run(['get', kind, '-o', 'json', '-l', selector])
        : await this.read(`${path}?labelSelector=${encodeURIComponent(selector)}`);
    return (JSON.parse(text) as { items: KubeJson[] }).items;
  }

  /** The API path of a kind; null if the kind is read only through kubectl. */
  #pathOf(name: string): string | null {
    const kind = readKinds[name];
    return kind === undefined ? null : collectionPath(kind, kind.namespaced ? this.namespace : '');
  }

  /**
   * Deletes objects that a controller recreates, and waits until their UIDs are gone. kubectl's own wait never ends if
   * the replacement appears just before its watch starts (kubectl issue 1803).
   *
   * @param objects such as `pod/db-0`
   */
  async deleteRecreated(objects: readonly string[], ...flags: readonly string[]): Promise<void> {
    const readUid = async (object: string): Promise<string | undefined> =>
      (await this.get(...(object.split('/') as [string, string])))?.metadata.uid;
    const uids = await Promise.all(objects.map(readUid));
    await this.run(['delete', ...objects, ...flags, '--wait=false']);
    for (const [at, object] of objects.entries())
      await eventually(`the deletion of ${object}`, 180_000, async () => (await readUid(object)) !== uids[at]);
  }

  patch(kind: string, name: string, patch: object): Promise<string> {
    return this.run(['patch', kind, name, '--type=merge', '-p', JSON.stringify(patch)]);
  }
}

/** Runs a program and returns its standard output. On failure, the error includes its output. */
export function command(program: string, args: readonly string[], input?: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(program, [...args], { maxBuffer: 64 << 20 }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${program} ${args.join(' ')}: ${stderr.trim() || stdout.trim() || error.message}`));
    });
    if (input !== undefined) child.stdin?.end(input);
  });
}

/** `until` for Kubernetes, where a request can fail while an object or pod is replaced: errors count as "not yet". */
export function eventually<T>(
  what: string,
  timeoutMs: number,
  check: () => Promise<T | NotYet>,
  describeState?: () => Promise<string>,
  maxIntervalMs?: number,
): Promise<T> {
  return until(what, check, { timeoutMs, retryOnError: true, describeState, maxIntervalMs });
}
