/**
 * Dynamic configuration: every instance of a program sees each change.
 *
 *     node examples/configuration.ts    in one terminal, and in another:
 *     npx quorate put config/color green
 */
import { createClient } from 'quorate/client';
import { endpoints } from './endpoints.ts';

const PREFIX = 'config/';

for await (const settings of createClient({ endpoints }).follow({ prefix: PREFIX })) {
  const shown = [...settings.values()].map(({ key, value }) => `${key.slice(PREFIX.length)}=${value}`);
  console.log(`now: ${shown.join(' ') || 'nothing configured'}`);
  if (settings.get(`${PREFIX}stop`)?.value === 'yes') break;
}
