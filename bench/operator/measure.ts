/**
 * `npm run bench -- operator`: runs one operator with many RaftClusters, a real API server, and simulated members and
 * nodes. The operator runs compiled, as in the image. The benchmark records the operator's resident memory and metrics.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { openSync, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parse } from 'yaml';
import { operatorNodeFlags } from '../../cli/memory-flags.ts';
import {
  type CustomResourceDefinition,
  customResourceDefinitionKind,
  namespaceKind,
} from '../../operator/kube/kinds.ts';
import type { KubeApi } from '../../operator/kube/types.ts';
import { raftClusterKind } from '../../operator/observe/cluster-kind.ts';
import { endProcess } from '../../test/harness/end-process.ts';
import { freePorts } from '../../test/harness/free-ports.ts';
import { until } from '../../test/harness/until.ts';
import { crdFile } from '../../tools/crd.ts';
import { type Usage, usageOf } from '../process-usage.ts';
import { shippedProgram } from '../program.ts';
import { ControlPlane, isServed } from './control-plane.ts';
import { SimulatedMembers } from './simulated-members.ts';
import { SimulatedNodes } from './simulated-nodes.ts';

const NAMESPACE = 'bench';
const IMAGE = 'quorate:bench';
const MIB = 2 ** 20;
/** The chart's default. Without a limit, V8 lets the heap grow to four times its live data. */
const MEMORY_LIMIT_MIB = 512;
/** Generous, because the operator shares the machine with a control plane. */
const TIMEOUT_MS = 1_800_000;

/** @param restMs how long the operator is measured once it is idle */
export async function measureOperator(clusters: number, restMs: number): Promise<void> {
  const began: { stop(): Promise<void> }[] = [];
  try {
    const controlPlane = await ControlPlane.start();
    began.push(controlPlane);
    const api = await controlPlane.connect();
    began.push({ stop: () => api.close() });
    await api.create(customResourceDefinitionKind, parse(readFileSync(crdFile, 'utf8')) as CustomResourceDefinition);
    await api.create(namespaceKind, { metadata: { name: NAMESPACE } });
    await until('the RaftCluster CRD', () => isServed(api, raftClusterKind));
    const members = await SimulatedMembers.start();
    began.push(members, new SimulatedNodes(api, members, NAMESPACE));
    const operator = await OperatorProcess.start(controlPlane.kubeconfig);
    began.push(operator);
    await measure(api, operator, clusters, restMs);
  } finally {
    for (const part of began.reverse()) await part.stop();
  }
}

async function measure(api: KubeApi, operator: OperatorProcess, clusters: number, restMs: number): Promise<void> {
  report('no clusters', `${mib(operator.usage().residentBytes)} MiB resident`);
  const applied = performance.now();
  for (let i = 0; i < clusters; i++) {
    await api.create(raftClusterKind, { metadata: { name: `c${i}`, namespace: NAMESPACE }, spec: { replicas: 3 } });
  }
  await until(
    `${clusters} clusters to be ready`,
    async () => {
      operator.usage();
      const { items } = await api.list(raftClusterKind, { namespace: NAMESPACE }, { resourceVersion: '0' });
      return items.every(({ status }) => status?.voters === '3/3' && status.plan?.action === 'Steady') ? true : null;
    },
    { timeoutMs: TIMEOUT_MS },
  );
  const seconds = (performance.now() - applied) / 1000;
  const busy = { usage: operator.usage(), passes: await operator.passes() };
  report(
    `${clusters} clusters bootstrapped`,
    `${seconds.toFixed(0)} s; ${(busy.passes / seconds).toFixed(0)} reconciliations/s, ${(busy.usage.cpuSeconds / seconds).toFixed(2)} cores; ${mib(operator.peakBytes())} MiB peak resident`,
  );
  await new Promise((resolve) => setTimeout(resolve, restMs));
  const rest = { usage: operator.usage(), passes: await operator.passes() };
  const restSeconds = restMs / 1000;
  report(
    `${clusters} clusters idle`,
    `${mib(rest.usage.residentBytes)} MiB resident; ${((rest.passes - busy.passes) / restSeconds).toFixed(1)} reconciliations/s, ${((rest.usage.cpuSeconds - busy.usage.cpuSeconds) / restSeconds).toFixed(2)} cores, in ${restSeconds} s`,
  );
}

class OperatorProcess {
  readonly #directory: string;
  readonly #process: ChildProcess;
  readonly #port: number;

  static async start(kubeconfig: string): Promise<OperatorProcess> {
    const directory = await mkdtemp(path.join(tmpdir(), 'quorate-operator-'));
    const port = await freePorts(1);
    const log = openSync(path.join(directory, 'log'), 'a');
    const args = [
      ...operatorNodeFlags(MEMORY_LIMIT_MIB),
      shippedProgram(),
      'operator',
      `--kubeconfig=${kubeconfig}`,
      `--namespace=${NAMESPACE}`,
      // Disable leader election: on an overloaded machine, the operator would lose its Lease and exit, which says
      // nothing about its performance.
      '--leader-election=false',
      `--image=${IMAGE}`,
      `--listen=127.0.0.1:${port}`,
    ];
    const process = spawn(globalThis.process.execPath, args, {
      stdio: ['ignore', log, log],
      env: { ...globalThis.process.env, MALLOC_ARENA_MAX: '2' },
    });
    const operator = new OperatorProcess(directory, process, port);
    await until('the operator', async () => {
      operator.usage();
      const response = await fetch(`http://127.0.0.1:${port}/readyz`).catch(() => null);
      return response?.ok === true ? true : null;
    });
    return operator;
  }

  private constructor(directory: string, process: ChildProcess, port: number) {
    this.#directory = directory;
    this.#process = process;
    this.#port = port;
  }

  /** @throws Error if the process has exited */
  usage(): Usage {
    const { exitCode } = this.#process;
    if (exitCode !== null) throw new Error(`the operator exited with ${exitCode}: ${this.#lastLine()}`);
    return usageOf(this.#process.pid!);
  }

  /** The peak resident memory of the process since it started. */
  peakBytes(): number {
    const peak = /VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${this.#process.pid}/status`, 'latin1'));
    return Number(peak?.[1] ?? 0) * 1024;
  }

  async passes(): Promise<number> {
    const text = await (await fetch(`http://127.0.0.1:${this.#port}/metrics`)).text();
    const counts = text.matchAll(/^quorate_operator_reconcile_duration_seconds_count\{.*\} (\d+)$/gm);
    return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
  }

  #lastLine(): string {
    return readFileSync(path.join(this.#directory, 'log'), 'utf8').trimEnd().split('\n').at(-1) ?? '';
  }

  async stop(): Promise<void> {
    await endProcess(this.#process);
    await rm(this.#directory, { recursive: true, force: true });
  }
}

function report(what: string, value: string): void {
  console.log(`${what}: ${value}`);
}

function mib(bytes: number): string {
  return (bytes / MIB).toFixed(0);
}
