/**
 * Typed feature flags: every instance sees each change, and an invalid value never replaces a valid one.
 *
 *     node examples/feature-flags.ts    in one terminal, and in another:
 *     npx quorate put flags/checkout '{"enabled": true, "percent": 25}'
 *     npx quorate put flags/checkout '{"enabled": "yes"}'
 */
import { collection, createClient } from 'quorate/client';
import { z } from 'zod';
import { endpoints } from './endpoints.ts';

const Flag = z.object({ enabled: z.boolean(), percent: z.number().min(0).max(100).default(100) });
const flags = collection(createClient({ endpoints }), 'flags/', Flag);

// Creates the flag, unless it exists.
await flags.put('checkout', { enabled: false }, { ifAbsent: true }).catch((error) => {
  if (error.code !== 'precondition_failed') throw error;
});

function printCheckout(values: ReadonlyMap<string, z.output<typeof Flag>>): void {
  const flag = values.get('checkout');
  console.log(flag?.enabled ? `checkout is on for ${flag.percent}% of users` : 'checkout is off');
}

const live = await flags.live({
  onChange: printCheckout,
  onError(error) {
    console.error(error.message);
    // Without updates, the flags would become stale.
    if (error.code !== 'invalid_value') process.exit(1);
  },
});
printCheckout(live);
