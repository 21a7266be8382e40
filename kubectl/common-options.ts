/** The options common to all commands, and how commands print warnings. */

import { type Command, Option } from 'commander';
import { Progress, printLines } from '../cli/terminal/output.ts';
import { parseDurationMs } from './duration.ts';

export type CommonOptions = {
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly namespace?: string;
  /** Timeout for each request, in milliseconds. */
  readonly requestTimeout?: number;
  readonly output?: 'json';
};

export function addCommonOptions(program: Command): Command {
  return program
    .option('--kubeconfig <FILE>', 'path of the kubeconfig file (default: $KUBECONFIG, or ~/.kube/config)')
    .option('--context <NAME>', 'kubeconfig context to use (default: the current context)')
    .option('-n, --namespace <NAME>', "namespace of the RaftCluster (default: the context's namespace)")
    .option('--request-timeout <TIME>', 'timeout for each request, such as 5s or 1m (default: 30s)', parseDurationMs)
    .addOption(new Option('-o, --output <FORMAT>', 'output format').choices(['json']));
}

/** Prints warnings on standard error. The command continues with the information that it has. */
export function warn(obstacles: readonly string[]): void {
  for (const obstacle of obstacles) process.stderr.write(`kubectl quorate: ${obstacle}\n`);
}

/** With JSON output, standard output has only the result. */
export function reportLine({ output }: CommonOptions, line: string): void {
  if (output === 'json') new Progress().done(line);
  else printLines([line]);
}

/** The flags with which a printed command reaches the same Kubernetes cluster and namespace. */
export function targetFlags(options: CommonOptions): readonly string[] {
  return (['kubeconfig', 'context', 'namespace'] as const).flatMap((flag) =>
    options[flag] === undefined ? [] : [`--${flag}`, options[flag]],
  );
}
