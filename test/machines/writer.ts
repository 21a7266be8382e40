/**
 * Writes new keys as an application would, until the file `writer.stop` exists, and prints a `WriterReport`. It runs in
 * the administrator's home directory on a test machine.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '../../client/index.ts';
import { loadConnection } from '../../client/node/index.ts';

export type WriterReport = {
  readonly acknowledgedCount: number;
  readonly storedCount: number;
  readonly slowestMs: number;
  readonly errors: readonly string[];
};

/** Leaves CPU time to the members that are starting. */
const PAUSE_MS = 20;

const [prefix = '', ...endpoints] = process.argv.slice(2);
const { fetch } = loadConnection('pki/users/admin/connection.json');
const errors: string[] = [];
let acknowledgedCount = 0;
let slowestMs = 0;

/** Each writer prefers another member, so that every restart affects one. */
async function write(first: number): Promise<void> {
  const client = createClient({ endpoints: [...endpoints.slice(first), ...endpoints.slice(0, first)], fetch });
  for (let number = 0; !existsSync('writer.stop'); number++) {
    const startMs = performance.now();
    try {
      await client.put(`${prefix}${first}/${number}`, 'value');
      if (++acknowledgedCount === 1) writeFileSync('writer.started', '');
    } catch (error) {
      errors.push(String(error));
    }
    slowestMs = Math.max(slowestMs, Math.round(performance.now() - startMs));
    await sleep(PAUSE_MS);
  }
}

async function main(): Promise<void> {
  await Promise.all(endpoints.map((_, first) => write(first)));
  const storedCount = await createClient({ endpoints, fetch }).count({ prefix });
  const report: WriterReport = { acknowledgedCount, storedCount, slowestMs, errors };
  console.log(JSON.stringify(report));
}

void main();
