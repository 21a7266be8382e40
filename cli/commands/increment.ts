/** `quorate increment` */
import { type Command, InvalidArgumentError } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';
import { parseKey } from '../arguments/keys.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { parsePositive } from '../terminal/values.ts';
import { warnIfUnknown } from '../unknown-outcome.ts';

type Options = ConnectionOptions & { max?: number; ttl?: number };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('<KEY>', 'the key; a missing key counts as 0', parseKey)
      .argument('[BY]', 'the integer to add', parseInteger, 1)
      .option('--max <N>', 'if the result would be higher, keep the value and fail', parseInteger)
      .option('--ttl <SECONDS>', 'delete the key after this many seconds, unless it already has a lease', parsePositive)
      .addHelpText(
        'after',
        `
Prints the new value. The first increment moves the cluster to data format 9, which prevents a rollback to 0.13.

Examples:
  quorate increment visits
  quorate increment stock/apples -3
  quorate increment requests/ada --max 100 --ttl 60`,
      )
      .action(increment),
  );
}

async function increment(key: string, by: number, options: Options): Promise<void> {
  const client = await connect(options);
  const { max, ttl: ttlSeconds } = options;
  const response = await warnIfUnknown('the key may have been incremented: check with quorate get', (call) =>
    client.increment(key, by, { ...call, ...(max !== undefined && { max }), ttlSeconds }),
  );
  if (response.limited) {
    const problem = `the counter stays at ${response.value}, because adding ${by} would exceed --max ${max}`;
    throw new UserError(problem, 1, 'precondition_failed');
  }
  if (options.json) printJson(response);
  else printLines([String(response.value)]);
}

function parseInteger(text: string): number {
  const value = /^-?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!Number.isSafeInteger(value)) throw new InvalidArgumentError('It must be an integer within ±(2^53 - 1).');
  return value;
}
