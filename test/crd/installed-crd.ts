/**
 * Installs the CRD on a real API server under a private API group, so that these tests do not affect an operator or CRD
 * that is already installed there.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before } from 'node:test';
import { parse } from 'yaml';
import type { RaftClusterSpec, RaftClusterStatus } from '../../operator/api/types.ts';
import { HttpKubeApi } from '../../operator/kube/api.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import {
  type CustomResourceDefinition,
  customResourceDefinitionKind,
  namespaceKind,
} from '../../operator/kube/kinds.ts';
import { kubeconfigApiServer, kubeconfigFiles } from '../../operator/kube/kubeconfig.ts';
import type { Kind, KubeObject, Stored } from '../../operator/kube/types.ts';
import { systemClock } from '../../platform/runtime/clock.ts';
import { backupCrdFile } from '../../tools/backup-crd.ts';
import { crdFile } from '../../tools/crd.ts';
import { userCrdFile } from '../../tools/user-crd.ts';
import { e2eSetting } from '../e2e/environment.ts';
import { until } from '../harness/until.ts';
import { DryRun } from './dry-run.ts';

export type Written = KubeObject & { readonly spec?: unknown; readonly status?: unknown };
export type Read = Stored<Written & { readonly spec: RaftClusterSpec; readonly status?: RaftClusterStatus }>;

const context = e2eSetting('CONTEXT');

export class InstalledCrd {
  readonly api: HttpKubeApi;
  readonly dry: DryRun;
  /** A namespace that enforces the restricted Pod Security Standard. */
  readonly namespace: string;
  readonly #group: string;

  static async install(): Promise<InstalledCrd> {
    const server = await kubeconfigApiServer({ files: kubeconfigFiles(process.env), context });
    // Allow a high rate, because these tests send hundreds of small sequential requests.
    const rate = { perSecond: 1000, burst: 1000 };
    const installed = new InstalledCrd(
      new HttpKubeApi({ server, clock: systemClock, userAgent: 'quorate-test', rate }),
    );
    try {
      await installed.#install();
    } catch (error) {
      await installed.remove();
      throw error;
    }
    return installed;
  }

  private constructor(api: HttpKubeApi) {
    const id = randomBytes(4).toString('hex');
    this.api = api;
    this.dry = new DryRun(api.requests);
    this.#group = `test-${id}.quorate.dev`;
    this.namespace = `quorate-crd-${id}`;
  }

  async remove(): Promise<void> {
    for (const plural of ['raftclusters', 'raftbackups', 'raftusers']) {
      await this.api.delete(customResourceDefinitionKind, { namespace: '', name: `${plural}.${this.#group}` });
    }
    await this.api.delete(namespaceKind, { namespace: '', name: this.namespace });
    await this.api.close();
  }

  /**
   * Applies a RaftCluster and resolves with the stored object. Rejects with KubeError `Invalid` if validation fails.
   */
  apply(name: string, spec: unknown): Promise<Read> {
    const metadata = { name, namespace: this.namespace };
    return this.api.apply(this.#kind, { metadata, spec }) as Promise<Read>;
  }

  /** Like `apply`, but stores nothing. */
  dryRun(name: string, spec: unknown): Promise<Read> {
    const metadata = { name, namespace: this.namespace };
    return this.dry.apply(this.#kind, { metadata, spec }) as Promise<Read>;
  }

  /** `dryRun` for a RaftBackup. */
  dryRunBackup(name: string, spec: unknown): Promise<KubeObject> {
    return this.dry.apply(this.#backupKind, { metadata: { name, namespace: this.namespace }, spec } as Written);
  }

  applyBackup(name: string, spec: unknown): Promise<KubeObject> {
    return this.api.apply(this.#backupKind, { metadata: { name, namespace: this.namespace }, spec } as Written);
  }

  /** `dryRun` for a RaftUser. */
  dryRunUser(name: string, spec: unknown): Promise<KubeObject> {
    return this.dry.apply(this.#userKind, { metadata: { name, namespace: this.namespace }, spec } as Written);
  }

  applyUser(name: string, spec: unknown): Promise<Read> {
    const metadata = { name, namespace: this.namespace };
    return this.api.apply(this.#userKind, { metadata, spec }) as Promise<Read>;
  }

  applyStatus(name: string, status: unknown): Promise<Read> {
    const metadata = { name, namespace: this.namespace };
    return this.api.apply(this.#kind, { metadata, status }, { subresource: 'status' }) as Promise<Read>;
  }

  scale(name: string, replicas: number): Promise<Read> {
    const scale = { spec: { replicas } };
    return this.api.patch(this.#kind, { namespace: this.namespace, name }, scale, {
      subresource: 'scale',
    }) as Promise<Read>;
  }

  get(name: string): Promise<Read | null> {
    return this.api.get(this.#kind, { namespace: this.namespace, name }) as Promise<Read | null>;
  }

  get #kind(): Kind<Written> {
    return { apiVersion: `${this.#group}/v1`, kind: 'RaftCluster', plural: 'raftclusters', namespaced: true };
  }

  get #backupKind(): Kind<Written> {
    return { apiVersion: `${this.#group}/v1`, kind: 'RaftBackup', plural: 'raftbackups', namespaced: true };
  }

  get #userKind(): Kind<Written> {
    return { apiVersion: `${this.#group}/v1`, kind: 'RaftUser', plural: 'raftusers', namespaced: true };
  }

  async #install(): Promise<void> {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await this.api.apply(namespaceKind, { metadata: { name: this.namespace, labels } });
    for (const file of [crdFile, backupCrdFile, userCrdFile]) {
      const { spec } = parse(readFileSync(file, 'utf8')) as CustomResourceDefinition;
      await this.api.apply(customResourceDefinitionKind, {
        metadata: { name: `${spec.names.plural}.${this.#group}` },
        spec: { ...spec, group: this.#group, names: { ...spec.names, shortNames: [], categories: [] } },
      });
    }
    await until('the API server to serve the CRDs', async () => {
      try {
        await this.dryRun('served', {});
        await this.dryRunBackup('served', { clusterName: 'any' });
        await this.dryRunUser('served', { clusterName: 'any' });
        return true;
      } catch (error) {
        if (!isKubeError(error, 'KindNotServed', 'NotFound')) throw error;
        return false;
      }
    });
  }
}

/** Installs the CRD once for all tests of a file. */
export function useCrd(): () => InstalledCrd {
  let installed: InstalledCrd | null = null;
  before(async () => {
    installed = await InstalledCrd.install();
  });
  after(() => installed?.remove());
  return () => installed!;
}
