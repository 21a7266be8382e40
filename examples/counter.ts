/**
 * A counter that several terminals raise at once and that loses no step: when another was first, the new value is made
 * again of what that one has written.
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
