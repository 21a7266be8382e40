/**
 * A shared counter that loses no increment, because the cluster does the addition.
 *
 *     node examples/counter.ts 100        in three terminals
 */
import { createClient } from 'quorate/client';
import { endpoints } from './endpoints.ts';

const steps = Number(process.argv[2] ?? 100);
const client = createClient({ endpoints });
let last = 0;
for (let step = 0; step < steps; step++) {
  last = (await client.increment('counter')).value;
}
console.log(`incremented the counter ${steps} times; it is now ${last}`);
