/** Reports leaders that handed over because they considered themselves slow. A load alone must not cause that. */
import { readFileSync } from 'node:fs';
import { Agent, request } from 'undici';
import { type MemberProcess, type RunningCluster, urlOf } from './member-process.ts';

const TIMEOUT_MS = 5000;

export async function reportHandovers({ members }: RunningCluster): Promise<void> {
  for (const member of members) {
    // Some benchmarks kill members.
    const metrics = await readMetrics(member).catch(() => '');
    for (const [sample] of metrics.matchAll(/^quorate_leader_handovers_total\S* [1-9].*/gm)) {
      console.error(`warning: ${member.endpoint} handed over leadership during the benchmark: ${sample}`);
    }
  }
}

async function readMetrics(member: MemberProcess): Promise<string> {
  const dispatcher = new Agent({ connect: member.tls === null ? {} : { ca: readFileSync(member.tls.caPath) } });
  try {
    const { body } = await request(`${urlOf(member)}/metrics`, { dispatcher, signal: AbortSignal.timeout(TIMEOUT_MS) });
    return await body.text();
  } finally {
    await dispatcher.destroy();
  }
}
