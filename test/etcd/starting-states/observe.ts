/** Starts etcd or Quorate on the machines of a state, in its order, and reports what each member ends up doing. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CommandLine } from '../../harness/member-commands.ts';
import { until } from '../../harness/until.ts';
import type { NotServing, Outcome } from './judge.ts';
import type { LaidOut } from './lay-out.ts';
import { ServerProcess } from './server-process.ts';
import type { Site } from './site.ts';
import type { Machine } from './state.ts';

type Started = LaidOut & { readonly server: ServerProcess };
type Report = NotServing | { readonly status: 'Healthy' | 'Starting'; readonly number: number };

const WAVES: readonly (readonly Machine['start'][])[] = [['First', 'Returning'], ['Second'], ['Returning']];
const ROUND_MS = 200;
/**
 * Members have settled when their reports stay the same for this many rounds. Every member responds in each round, so
 * rounds take longer on a busy machine. A wait must outlast an election, and Quorate's three seconds for late members.
 */
const SETTLED_ROUNDS = { ifAnyWaits: 25, otherwise: 5 } as const;
/** A member that is still on its way after this long without any change has stalled. */
const STALL_MS = 60_000;
const TIMEOUT_MS = 300_000;
/** The last of these events says why a member does not serve, or that an earlier reason no longer applies. */
const STATE_EVENT =
  /"event":"(?:etcd_import_waits|forming_waits|member_removed|etcd_import_progress|etcd_imported|etcd_import_joined)"/;

export type Program = {
  readonly command: CommandLine;
  /** Whether a waiting member is on its way to another state. */
  readonly isBusy: (member: NotServing) => boolean;
  /** Returns false for an outcome that more time may change. */
  readonly isFinal: (outcome: Outcome) => boolean;
};

export async function observe(program: Program, machines: readonly LaidOut[], site: Site): Promise<Outcome> {
  let started: Started[] = [];
  try {
    for (const [index, starts] of WAVES.entries()) {
      const wave = machines.filter(({ machine }) => starts.includes(machine.start));
      if (wave.length === 0) continue;
      if (started.length > 0) await settle(program, started, site);
      const returning = started.filter(({ machine }) => machine.start === 'Returning');
      await Promise.all(returning.map(({ server }) => server.kill()));
      started = started.filter((member) => !returning.includes(member));
      // Empty members that win the race against the others bootstrap a new cluster, with either program.
      for (const isEmpty of [false, true]) {
        const group = wave.filter(({ machine }) => (machine.data === 'Missing') === isEmpty);
        if (isEmpty && group.length > 0) await Promise.all(started.map((member) => untilUp(program, member, site)));
        for (const one of group) {
          const logPath = `${one.dataDirectory}-wave${index + 1}.log`;
          started.push({ ...one, server: new ServerProcess([...program.command, ...one.flags], logPath) });
        }
      }
    }
    const endsAtMs = performance.now() + STALL_MS;
    for (let attempt = 1; ; attempt++) {
      const outcome = await probe(await settle(program, started, site), site);
      const isLast = attempt > 1 && performance.now() > endsAtMs;
      if (outcome !== null && (isLast || program.isFinal(outcome))) return outcome;
      if (isLast) throw new Error('a healthy member does not respond to reads');
    }
  } finally {
    await Promise.all(started.map(({ server }) => server.kill()));
  }
}

/** Waits until the member responds to its peers, or has exited. */
async function untilUp({ isBusy }: Program, member: Started, site: Site): Promise<void> {
  const isUp = async (): Promise<boolean> => {
    const report = await reportOf(member, site);
    return report.status === 'Waiting' ? report.message !== '' || !isBusy(report) : report.status !== 'Starting';
  };
  await until(`${member.dataDirectory} to start`, isUp, { timeoutMs: TIMEOUT_MS });
}

async function settle({ isBusy }: Program, members: readonly Started[], site: Site): Promise<Report[]> {
  const endsAtMs = performance.now() + TIMEOUT_MS;
  let last = { text: '', rounds: 0, sinceMs: 0 };
  for (; ; await sleep(ROUND_MS)) {
    const reports = await Promise.all(members.map((member) => reportOf(member, site)));
    const [text, nowMs] = [JSON.stringify(reports), performance.now()];
    last = text === last.text ? { ...last, rounds: last.rounds + 1 } : { text, rounds: 0, sinceMs: nowMs };
    const waiting = reports.filter((report): report is NotServing => report.status === 'Waiting');
    const hasSettled =
      waiting.some(isBusy) || reports.some(({ status }) => status === 'Starting')
        ? nowMs - last.sinceMs > STALL_MS
        : last.rounds >= (waiting.length > 0 ? SETTLED_ROUNDS.ifAnyWaits : SETTLED_ROUNDS.otherwise);
    if (hasSettled || nowMs > endsAtMs) return reports;
  }
}

async function reportOf({ machine: { number }, dataDirectory, server }: Started, site: Site): Promise<Report> {
  const notServing = (status: NotServing['status']): NotServing => ({
    status,
    number,
    message: lastExplanation(server.log()),
    isFenced: existsSync(join(dataDirectory, 'member/snap/FENCED.txt')),
  });
  if (server.hasExited) return notServing('Exited');
  try {
    const ask = (path: string) => fetch(site.url(number, 'metrics') + path, { signal: AbortSignal.timeout(10_000) });
    // /health can block for seconds in a member that has never had a leader.
    const isReady = server.log().includes('ready to serve client requests');
    const response = await ask(isReady ? '/health' : '/livez');
    await response.text();
    return isReady && response.ok ? { status: 'Healthy', number } : notServing('Waiting');
  } catch {
    const waiting = notServing('Waiting');
    return waiting.message === '' ? { status: 'Starting', number } : waiting;
  }
}

/** An error is plain text, and follows the log's JSON lines. */
function lastExplanation(log: string): string {
  const lines = log.split('\n').slice(0, -1);
  const error = lines.filter((line) => !line.startsWith('{')).join(' ');
  return (
    error.slice(0, 1000) || String(JSON.parse(lines.findLast((line) => STATE_EVENT.test(line)) ?? '{}').message ?? '')
  );
}

/** Writes through every healthy member, and then reads from each. Returns null if a read fails. */
async function probe(reports: readonly Report[], site: Site): Promise<Outcome | null> {
  const write = ({ status, number }: Report): Promise<boolean> | boolean =>
    status === 'Healthy' &&
    site.put(number, `probe/${number}`, 'x').then(
      () => true,
      () => false,
    );
  const writes = await Promise.all(reports.map(async (report) => write(report)));
  const members = reports.map(async (report, index): Promise<Outcome[number]> => {
    if ('message' in report) return report;
    const { number } = report;
    if (report.status === 'Starting') return { status: 'Waiting', number, message: '', isFenced: false };
    const isWritable = writes[index]!;
    // A learner of etcd serves only serializable reads.
    const list = (prefix: string): Promise<string[]> => site.list(number, prefix, !isWritable);
    const seenProbes = (await list('probe/')).map((line) => Number.parseInt(line.slice('probe/'.length), 10));
    return { status: 'Serving', number, contents: (await list('data/')).join(' '), isWritable, seenProbes };
  });
  return Promise.all(members).catch(() => null);
}
