/** The commands of `kubectl-quorate`. */

import { Command } from 'commander';
import { type ErrorTexts, reportError } from '../cli/terminal/report-error.ts';
import { VERSION } from '../platform/process/version.ts';
import * as drill from './commands/drill.ts';
import * as logs from './commands/logs.ts';
import * as plan from './commands/plan.ts';
import * as profile from './commands/profile.ts';
import * as replace from './commands/replace.ts';
import * as report from './commands/report.ts';
import * as restore from './commands/restore.ts';
import * as snapshot from './commands/snapshot.ts';
import * as status from './commands/status.ts';
import * as top from './commands/top.ts';
import * as transferLeader from './commands/transfer-leader.ts';
import { addCommonOptions } from './common-options.ts';

const definitions: readonly {
  readonly name: string;
  readonly summary: string;
  readonly define: (command: Command) => void;
}[] = [
  {
    name: 'status',
    summary: "show the health of a cluster, the operator's plan, and the members",
    define: status.define,
  },
  { name: 'plan', summary: "show the operator's next steps, or preview a change", define: plan.define },
  { name: 'logs', summary: 'print the merged logs of the members and the operator', define: logs.define },
  { name: 'top', summary: 'show the clients and key prefixes that cause the most load', define: top.define },
  { name: 'profile', summary: 'record a CPU profile of a member', define: profile.define },
  { name: 'snapshot', summary: 'back up a cluster to a snapshot file', define: snapshot.define },
  { name: 'restore', summary: 'restore a cluster in place from its backups', define: restore.define },
  { name: 'transfer-leader', summary: 'transfer leadership to another voter', define: transferLeader.define },
  { name: 'replace', summary: 'move members to new volumes, one at a time', define: replace.define },
  { name: 'drill', summary: 'inject faults and verify that no data is lost', define: drill.define },
  { name: 'report', summary: 'collect diagnostics for a bug report into one file', define: report.define },
];

/** Runs one command line. Failures are reported on standard error and through the process's exit code. */
export async function runPlugin(args: readonly string[]): Promise<void> {
  try {
    await pluginProgram().parseAsync([...args], { from: 'user' });
  } catch (error) {
    reportError('kubectl quorate', error, errorTexts);
  }
}

export function pluginProgram(): Command {
  const program = addCommonOptions(new Command('kubectl quorate'))
    .description('Inspect and manage Quorate RaftClusters.')
    .version(VERSION.quorate, '--version', 'print the plugin version')
    .helpCommand(false)
    .exitOverride()
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({ writeErr: (text) => void process.stderr.write(text.replace(/^error: /, 'kubectl quorate: ')) })
    .showHelpAfterError('(run with --help for usage)');
  for (const { name, summary, define } of definitions) {
    define(program
      .command(name)
      .summary(summary)
      .description(`${summary[0]!.toUpperCase()}${summary.slice(1)}.`));
  }
  return program;
}

const errorTexts: ErrorTexts = { expected: new Set(['KubeError', 'SpecNotUnderstood']), hintFor: () => null };
