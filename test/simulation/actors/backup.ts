/** Takes a backup under load: one complete stream, as from `GET /v1/snapshot`. */
import type { SnapshotHeader } from '../../../node/data-directory/types.ts';
import type { Cluster } from '../cluster.ts';
import type { Random } from '../random.ts';
import { call, sleep } from './calls.ts';

const MAX_WAIT_MS = 6_000;

export class Backup {
  content: { readonly header: SnapshotHeader; readonly bytes: Buffer } | null = null;
  readonly #cluster: Cluster;
  readonly #random: Random;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#random = cluster.world.random.fork('backup');
  }

  async run(): Promise<void> {
    const { world, plan } = this.#cluster;
    await sleep(world, this.#random.between(0.2, 0.9) * plan.durationMs);
    while (this.content === null) {
      const machine = this.#cluster.someMachine(this.#random);
      const response = await call(world, machine, MAX_WAIT_MS, async (member) => {
        const source = await member.openSnapshot();
        try {
          const chunks: Buffer[] = [];
          for await (const chunk of source.chunks(0)) chunks.push(chunk);
          return { header: source.header, bytes: Buffer.concat(chunks) };
        } finally {
          await source.close();
        }
      });
      world.trace.add(
        `backup of ${machine.name}: ${response.kind === 'Answered' ? response.value.header.index : response.code}`,
      );
      if (response.kind === 'Answered') this.content = response.value;
      else await sleep(world, this.#random.between(0, 100));
    }
  }
}
