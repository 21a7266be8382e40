/** The options and behavior that `quorate top` and `kubectl quorate top` share. */
import { type Command, Option } from 'commander';
import { QuorateError } from '../../client/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { parsePositive } from '../terminal/values.ts';
import { callTarget, type Target, type TargetCall, targetNamed } from './targets.ts';
import { topLines } from './top-lines.ts';

export type TopFlags = {
  readonly member?: string;
  readonly seconds: number;
  readonly limit: number;
  readonly depth: number;
  readonly disconnect?: string;
};

type Outcome<T> = { readonly member: string } & ({ readonly response: T } | { readonly error: QuorateError });

export function addTopOptions(command: Command, program: string): Command {
  const disconnect = new Option('--disconnect <ADDRESS>', 'close the connection from IP:PORT, or all from IP');
  return command
    .option('--member <NAME>', 'only this member (default: all members)')
    .option('--seconds <N>', 'how long to measure, up to 60', parsePositive, 2)
    .option('--limit <N>', 'maximum rows per table, up to 100', parsePositive, 5)
    .option('--depth <N>', 'number of path segments in a key prefix', parsePositive, 2)
    .addOption(disconnect.conflicts(['seconds', 'limit', 'depth']))
    .addHelpText(
      'after',
      `
Each member lists its busiest hosts, connections and key prefixes, its oldest running requests, and its lagging
watches. Requires administrator credentials. The exit code is 1 if any member does not report.
A client is one connection, and a host is all connections from one IP address, which can be a proxy's.

Examples:
  ${program} top
  ${program} top --seconds 30 --depth 3
  ${program} top --disconnect 10.0.3.7:51234`,
    );
}

export async function runTop(all: readonly Target[], flags: TopFlags, isJson: boolean): Promise<void> {
  const { member, seconds, limit, depth, disconnect: address } = flags;
  const targets = member === undefined ? all : [targetNamed(all, member)];
  if (address === undefined) {
    const tops = await callAll(targets, seconds, (client, options) =>
      client.top({ ...options, seconds, limit, depth }),
    );
    return print(tops, topLines, isJson);
  }
  const outcomes = await callAll(targets, 0, async (client, options) => ({
    disconnected: await client.disconnectClient(address, options),
  }));
  if (outcomes.every((one) => 'response' in one && one.response.disconnected === 0)) {
    throw new UserError(`no client is connected from '${address}': use an address from the HOST or CLIENT column`);
  }
  print(outcomes, (name, { disconnected: n }) => [`${name}: closed ${n} connection${n === 1 ? '' : 's'}`], isJson);
}

/** @throws QuorateError if all members fail */
async function callAll<T>(targets: readonly Target[], seconds: number, call: TargetCall<T>): Promise<Outcome<T>[]> {
  const outcomes = await Promise.all(
    targets.map(async (target): Promise<Outcome<T>> => {
      try {
        return { member: target.name, response: await callTarget(target, seconds, call) };
      } catch (error) {
        if (error instanceof QuorateError) return { member: target.name, error };
        throw error;
      }
    }),
  );
  const errors = outcomes.flatMap((one) => ('error' in one ? [one.error] : []));
  if (errors.length === outcomes.length) throw errors.find(({ code }) => code !== 'unreachable') ?? errors[0]!;
  if (errors.length > 0) process.exitCode = 1;
  return outcomes;
}

function print<T>(
  outcomes: readonly Outcome<T>[],
  linesOf: (name: string, response: T) => string[],
  isJson: boolean,
): void {
  if (isJson) {
    return printJson(
      outcomes.map((one) => ({
        member: one.member,
        ...('error' in one ? { error: one.error.message } : one.response),
      })),
    );
  }
  for (const one of outcomes) {
    const name = printable(one.member);
    printLines('error' in one ? [`${name}: ${printable(one.error.message)}`] : linesOf(name, one.response));
  }
}
