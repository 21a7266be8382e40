/** The command line of `npm run soak`. */
import { resolve } from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { operations } from './requests/operations.ts';

export type SoakOptions = {
  readonly minutes: number;
  readonly seed: number;
  readonly keys: number;
  readonly episodeSeconds: number;
  readonly checkout: string;
  readonly keepGoing: boolean;
  readonly episodes?: readonly number[];
  readonly only?: string;
};

/** Well above the members' request timeout, so that queued requests reach it. */
const EPISODE_SECONDS = 10;
export const THIS_CHECKOUT: string = resolve(import.meta.dirname, '../..');

/** Exits with a message if the arguments are invalid. */
export function parseOptions(args: readonly string[]): SoakOptions {
  return new Command('npm run soak --')
    .description('Run careless clients and one well-behaved client against three members with 512 MiB each.')
    .option('--minutes <N>', 'duration, not counting the fill', integerFrom(1), 30)
    .option('--seed <S>', 'seed of the episodes', integerFrom(0), 1)
    .option('--keys <N>', 'keys in the store; request counts scale with it', integerFrom(1000), 1_000_000)
    .option('--checkout <DIR>', 'source tree that the members run', (path) => resolve(path), THIS_CHECKOUT)
    .option('--episode-seconds <N>', 'time limit of each episode', integerFrom(1), EPISODE_SECONDS)
    .option('--keep-going', 'continue after a finding', false)
    .option('--episodes <N,...>', 'run only these episodes', (list) => list.split(',').map(integerFrom(1)))
    .option('--only <TEXT>', 'run only the operations whose name contains this text', operationFilter)
    .parse(args, { from: 'user' })
    .opts<SoakOptions>();
}

export function replayCommand({ seed, keys, episodeSeconds, checkout, only }: SoakOptions, episode: number): string {
  return [
    `npm run soak -- --seed ${seed} --keys ${keys} --episodes ${episode}`,
    ...(episodeSeconds === EPISODE_SECONDS ? [] : [`--episode-seconds ${episodeSeconds}`]),
    ...(checkout === THIS_CHECKOUT ? [] : [`--checkout '${checkout}'`]),
    ...(only === undefined ? [] : [`--only '${only}'`]),
  ].join(' ');
}

function operationFilter(text: string): string {
  if (operations.some(({ name }) => name.includes(text))) return text;
  throw new InvalidArgumentError('No operation matches. Use a part of a name, such as KV/Range or /v1/watch.');
}

export function integerFrom(least: number): (text: string) => number {
  return (text) => {
    if (/^\d+$/.test(text) && Number(text) >= least) return Number(text);
    throw new InvalidArgumentError(`Use a whole number of at least ${least}.`);
  };
}
