/** Describes how a run has ended, and how to continue it or roll it back. Pure. */
import { quoteForShell } from '../../cli/terminal/shell-words.ts';
import { listed } from '../../operator/api/sentence.ts';
import { type CommonOptions, targetFlags } from '../common-options.ts';
import type { Plan } from './plan.ts';
import type { Result } from './run-plan.ts';
import type { Selection } from './targets.ts';

export type Invocation = { readonly cluster: string; readonly selection: Selection; readonly options: CommonOptions };

export function resultLines(
  result: Result,
  { previousClassName }: Pick<Plan, 'previousClassName'>,
  invocation: Invocation,
): readonly string[] {
  const { replaced, successor, end } = result;
  if (end.kind === 'Done')
    return [replaced.length === 0 ? 'The StatefulSets match the spec.' : `Replaced ${listed(replaced)}.`];
  const lines = [end.kind === 'Stopped' ? `Stopped: ${end.why}` : 'Interrupted.'];
  if (end.kind === 'Stopped' && end.operatorPlan !== null) lines.push(`The operator's plan: ${end.operatorPlan}`);
  const isByClass = invocation.selection.kind === 'OtherClass';
  const isComplete = !isByClass && successor === null && result.remaining.length === 0;
  if (isComplete) return [...lines, `Replaced ${listed(replaced)}.`];
  const rerun = formatCommand(invocation, isByClass ? ['--other-storage-class'] : result.remaining);
  if (successor === null) return [...lines, 'To continue, run:', rerun];
  const { name, remedy } = successor;
  const help = end.kind === 'Stopped' && remedy !== null ? ` To unblock it, ${remedy}.` : '';
  const revert =
    previousClassName === null ? '' : `revert spec.storage.storageClassName to "${previousClassName}", and `;
  lines.push(
    `The operator continues to replace ${name}.${help}`,
    `If ${name} cannot join, ${revert}give it another claim:`,
    formatCommand(invocation, [name]),
  );
  if (result.remaining.length > 0) lines.push(`To continue once ${name} is healthy, run:`, rerun);
  return lines;
}

/** Omits `--yes`, because the rerun makes a new plan. */
function formatCommand({ cluster, options }: Invocation, members: readonly string[]): string {
  return `  kubectl quorate replace ${[cluster, ...members, ...targetFlags(options)].map(quoteForShell).join(' ')}`;
}
