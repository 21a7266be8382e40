/** Runs one workload of test/etcd/clientv3/ordinary/ against a new cluster. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { freePorts } from '../../harness/free-ports.ts';
import { until } from '../../harness/until.ts';
import type { Finding } from '../finding.ts';
import { Members } from '../members.ts';
import { THIS_CHECKOUT } from '../options.ts';

export const WORKLOADS = ['apiserver', 'registry', 'proxy', 'locks', 'import', 'distant'] as const;
export type Workload = (typeof WORKLOADS)[number];

type Outcome = { readonly summary: string; readonly peaksMiB: readonly number[]; readonly findings: Finding[] };

const DISTANT_ROUND_TRIP_MS = 60;
/** The metrics of refusals. A proxy can hide a refusal from its clients by retrying. */
const REFUSALS = /^quorate_\w+_(?:refusals|refused)_total\S* [1-9].*$/gm;
/** No member has a fault, so load alone must not move the leader. */
const HANDOVERS = /^quorate_leader_handovers_total\S* [1-9].*$/gm;

/** @param directory is created for the members' data and logs. Only the logs remain. */
export async function runWorkload(
  workload: Workload,
  scale: number,
  program: string,
  directory: string,
): Promise<Outcome> {
  mkdirSync(directory);
  const members = new Members(directory, workload === 'distant' ? DISTANT_ROUND_TRIP_MS / 2 : undefined);
  const children: ChildProcess[] = [];
  const destroy = (): void => {
    for (const child of children) child.kill('SIGKILL');
    members.destroy();
  };
  process.once('exit', destroy);
  try {
    await members.start(THIS_CHECKOUT);
    const addresses = members.all.map(({ port }) => `127.0.0.1:${port}`);
    const endpoints = workload === 'proxy' ? await startProxy(addresses[0]!, directory, children) : addresses.join(',');
    const findings: Finding[] = [];
    const summary = await new Promise<string>((resolve) => {
      const client = execFile(program, [workload, String(scale), endpoints], (error, stdout, stderr) => {
        if (error !== null) findings.push({ kind: 'CheckedClientFailed', detail: stderr.trim() || error.message });
        resolve(stdout.trim());
      });
      children.push(client);
    });
    const peaksMiB = members.peaksMiB();
    findings.push(...(await members.check()), ...findMoves(members));
    if (members.areRunning) findings.push(...(await checkMetrics(members)));
    return { summary, peaksMiB, findings };
  } finally {
    await members.killAll();
    process.off('exit', destroy);
    destroy();
  }
}

/** Starts etcd's gRPC proxy, and returns its address. */
async function startProxy(member: string, directory: string, children: ChildProcess[]): Promise<string> {
  const address = `127.0.0.1:${await freePorts(1)}`;
  const flags = [`--endpoints=${member}`, `--listen-addr=${address}`, `--advertise-client-url=${address}`];
  const proxy = spawn('etcd', ['grpc-proxy', 'start', ...flags], { cwd: directory, stdio: 'ignore' });
  children.push(proxy);
  proxy.on('error', () => {});
  await until("etcd's gRPC proxy to serve", async () => {
    if (proxy.exitCode !== null) throw new Error('could not run "etcd grpc-proxy": put etcd on PATH');
    return (await fetch(`http://${address}/health`).catch(() => null))?.ok;
  });
  return address;
}

/** clientv3 hides a move from the workload. */
function findMoves(members: Members): Finding[] {
  return members.all
    .flatMap(({ name }) => members.readLog(name))
    .filter((line) => line.includes('"moving_clients"'))
    .map((detail) => ({ kind: 'ClientsMoved', detail }));
}

async function checkMetrics(members: Members): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const { name, url } of members.all) {
    const metrics = await (await fetch(`${url}/metrics`)).text();
    for (const line of metrics.match(REFUSALS) ?? []) findings.push({ kind: 'Refused', detail: `${name}: ${line}` });
    for (const line of metrics.match(HANDOVERS) ?? [])
      findings.push({ kind: 'LeaderHandedOver', detail: `${name}: ${line}` });
  }
  return findings;
}
