/** `quorate operator` */
import type { Command } from 'commander';
import { addOperatorSettings, operatorFlags } from '../../operator/config.ts';
import { endWhileLoading } from '../end-while-loading.ts';

export function define(command: Command): void {
  addOperatorSettings(command)
    .addHelpText(
      'after',
      `
Examples:
  quorate operator                                      run inside a Kubernetes pod
  quorate operator --context kind-kind --image quorate:dev --lease-namespace default
                                                        run locally against a kubeconfig context`,
    )
    .action(run);
}

async function run(_: unknown, command: Command): Promise<void> {
  process.exitCode = await endWhileLoading(async () => {
    const { runOperator } = await import('../../operator/main.ts');
    return () => runOperator(operatorFlags(command), process.env);
  });
}
