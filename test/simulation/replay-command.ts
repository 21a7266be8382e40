import type { Subject } from './batch.ts';

/** The command that replays a run. */
export function replayCommand(seed: string, subject: Subject = 'Members'): string {
  return `npm run sim -- ${subject === 'Members' ? '' : `--${subject.toLowerCase()} `}--seed ${seed} --trace`;
}
