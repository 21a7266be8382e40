/**
 * Three generals agree on a time to attack. Each proposes a different time, the first proposal wins, and all generals
 * see the same decision, whichever member they ask and even if a member is down.
 *
 *     node examples/three-generals.ts
 */
import { type Client, compare, createClient, operation } from 'quorate/client';
import { endpoints } from './endpoints.ts';

const KEY = `generals/${process.argv[2] ?? 'attack'}`;

async function agree(client: Client, proposal: string): Promise<string> {
  const { succeeded, results } = await client.txn({
    if: [compare.absent(KEY)],
    then: [operation.put(KEY, proposal)],
    else: [operation.get(KEY)],
  });
  if (succeeded) return proposal;
  const [decided] = results;
  if (decided?.kind !== 'get') throw new Error('the else branch must return the result of its get');
  return decided.get.items[0]!.value;
}

const proposals = { Alice: 'dawn', Bob: 'noon', Carol: 'dusk' };
const generals = Object.entries(proposals).map(async ([name, proposal], index) => {
  // Each general starts with a different member.
  const client = createClient({ endpoints: [...endpoints.slice(index), ...endpoints.slice(0, index)] });
  return `${name} proposes ${proposal} and attacks at ${await agree(client, proposal)}`;
});
for (const line of await Promise.all(generals)) console.log(line);
