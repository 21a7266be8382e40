/**
 * Runs a Kubernetes control plane on loopback, without nodes. It has a real etcd, an API server and, optionally, the
 * StatefulSet and disruption controllers. The programs come from PATH. All files are in a temporary directory, which
 * `stop` removes.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { openSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { HttpKubeApi } from '../../operator/kube/api.ts';
import { podKind } from '../../operator/kube/kinds.ts';
import { kubeconfigApiServer } from '../../operator/kube/kubeconfig.ts';
import type { Kind, KubeApi, KubeObject } from '../../operator/kube/types.ts';
import { systemClock } from '../../platform/runtime/clock.ts';
import { endProcess } from '../../test/harness/end-process.ts';
import { freePorts } from '../../test/harness/free-ports.ts';
import { RealEtcd } from '../../test/harness/real-etcd.ts';
import { until } from '../../test/harness/until.ts';

type Program = 'etcd' | 'kube-apiserver' | 'kube-controller-manager';
const always: readonly Program[] = ['etcd', 'kube-apiserver'];

export class ControlPlane {
  readonly kubeconfig: string;
  readonly #directory: string;
  readonly #processes: ChildProcess[] = [];
  readonly #hasControllers: boolean;
  #etcd: RealEtcd | null = null;
  #apiServer: { readonly args: readonly string[]; process: ChildProcess } | null = null;

  /** @throws Error that names the missing program, or the log file of a program that fails to start */
  static async start({ hasControllers = true } = {}): Promise<ControlPlane> {
    for (const program of hasControllers ? [...always, 'kube-controller-manager'] : always) {
      try {
        execFileSync(program, ['--version'], { stdio: 'ignore' });
      } catch {
        throw new Error(`${program} is not on PATH: it is required to start a local control plane`);
      }
    }
    const controlPlane = new ControlPlane(await mkdtemp(path.join(tmpdir(), 'quorate-control-plane-')), hasControllers);
    try {
      await controlPlane.#start();
    } catch (error) {
      await controlPlane.stop();
      throw error;
    }
    return controlPlane;
  }

  private constructor(directory: string, hasControllers: boolean) {
    this.#directory = directory;
    this.#hasControllers = hasControllers;
    this.kubeconfig = path.join(directory, 'kubeconfig');
  }

  /** The URL of etcd, whose gRPC gateway accepts JSON (etcd.io, api_grpc_gateway). */
  get etcdUrl(): string {
    return this.#etcd!.url;
  }

  /** Stops etcd, so that another store can listen on its address. */
  async stopEtcd(): Promise<void> {
    await this.#etcd!.stop();
  }

  /** Kills the API server with SIGKILL. */
  async killApiServer(): Promise<void> {
    await endProcess(this.#apiServer!.process);
  }

  /** Restarts the API server with the same port and etcd. Resolves when it responds. */
  async startApiServer(): Promise<void> {
    const { args } = this.#apiServer!;
    this.#apiServer!.process = this.#run('kube-apiserver', args);
    await this.#untilItResponds();
  }

  /** Freezes the API server: its connections stay open, but it does not respond. */
  freezeApiServer(): void {
    this.#apiServer!.process.kill('SIGSTOP');
  }

  thawApiServer(): void {
    this.#apiServer!.process.kill('SIGCONT');
  }

  /** A connection for the benchmark itself, with practically no rate limit. */
  async connect(): Promise<HttpKubeApi> {
    const server = await kubeconfigApiServer({ files: [this.kubeconfig] });
    const rate = { perSecond: 2000, burst: 2000 };
    return new HttpKubeApi({ server, clock: systemClock, userAgent: 'quorate-bench', rate, deadlineMs: 60_000 });
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((child) => endProcess(child)));
    await this.#etcd?.remove();
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #start(): Promise<void> {
    const secure = await freePorts(2);
    const controllers = secure + 1;
    const file = (name: string) => path.join(this.#directory, name);
    const token = randomBytes(16).toString('hex');
    const { privateKey, publicKey } = generateKeyPairSync('rsa', {
      modulusLength: 2048,
      publicKeyEncoding: { type: 'spki', format: 'pem' },
      privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    });
    await writeFile(file('tokens'), `${token},bench,bench,system:masters\n`);
    await writeFile(file('key'), privateKey);
    await writeFile(file('key.pub'), publicKey);
    await writeFile(this.kubeconfig, kubeconfigFor(secure, token));
    this.#etcd = await RealEtcd.start(['--unsafe-no-fsync']);
    const args = [
      `--etcd-servers=${this.#etcd.url}`,
      '--bind-address=127.0.0.1',
      `--secure-port=${secure}`,
      `--cert-dir=${file('certificates')}`,
      `--token-auth-file=${file('tokens')}`,
      '--authorization-mode=RBAC',
      // Admit pods without Secrets and service accounts, because the controllers that create those do not run here.
      '--disable-admission-plugins=ServiceAccount',
      '--service-cluster-ip-range=10.96.0.0/12',
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${file('key.pub')}`,
      `--service-account-signing-key-file=${file('key')}`,
    ];
    this.#apiServer = { args, process: this.#run('kube-apiserver', args) };
    await this.#untilItResponds();
    if (!this.#hasControllers) return;
    this.#run('kube-controller-manager', [
      `--kubeconfig=${this.kubeconfig}`,
      '--controllers=statefulset-controller,disruption-controller',
      '--leader-elect=false',
      '--bind-address=127.0.0.1',
      `--secure-port=${controllers}`,
      `--cert-dir=${file('certificates')}`,
      '--kube-api-qps=200',
      '--kube-api-burst=400',
    ]);
  }

  async #untilItResponds(): Promise<void> {
    const api = await this.connect();
    await until('the API server', () => isServed(api, podKind));
    await api.close();
  }

  #run(program: Program, args: readonly string[]): ChildProcess {
    const log = openSync(path.join(this.#directory, `${program}.log`), 'a');
    const process = spawn(program, args, { stdio: ['ignore', log, log] });
    this.#processes.push(process);
    return process;
  }
}

/** Returns true once objects of this kind can be listed, and null before that. For use with `until`. */
export async function isServed(api: KubeApi, kind: Kind<KubeObject>): Promise<true | null> {
  try {
    await api.list(kind, {}, { resourceVersion: '0' });
    return true;
  } catch {
    return null;
  }
}

function kubeconfigFor(port: number, token: string): string {
  const cluster = { server: `https://127.0.0.1:${port}`, 'insecure-skip-tls-verify': true };
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'bench', cluster }],
    users: [{ name: 'bench', user: { token } }],
    contexts: [{ name: 'bench', context: { cluster: 'bench', user: 'bench', namespace: 'default' } }],
    'current-context': 'bench',
  });
}
