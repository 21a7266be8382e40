/**
 * A shared counter that loses no increment. If another client writes first, the update is retried with the new value.
 *
 *     node examples/counter.ts 100        in three terminals
 */
import { createClient } from 'quorate/client';
import { endpoints } from './endpoints.ts';

const steps = Number(process.argv[2] ?? 100);
const client = createClient({ endpoints });
let last: string | undefined;
for (let step = 0; step < steps; step++) {
  last = (await client.update('counter', (count) => String(Number(count ?? 0) + 1)))?.value;
}
console.log(`incremented the counter ${steps} times; it is now ${last}`);
