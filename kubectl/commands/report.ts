/** `kubectl quorate report` */
import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { parseOutputPath } from '../../cli/arguments/destination.ts';
import { printJson, printLines } from '../../cli/terminal/output.ts';
import { parsePositive } from '../../cli/terminal/values.ts';
import { writeAtomically } from '../../platform/process/atomic-files.ts';
import { VERSION } from '../../platform/process/version.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { openKubernetes } from '../access/kubernetes.ts';
import { openMembers } from '../access/members.ts';
import { chooseCluster } from '../clusters.ts';
import { type CommonOptions, warn } from '../common-options.ts';
import { untilInterrupted } from '../interrupt.ts';
import { archive } from '../report/archive.ts';
import { type Collected, collect } from '../report/collect.ts';

type Options = CommonOptions & { file?: string; tail: number };

export function define(command: Command): void {
  command
    .argument('[NAME]', 'name of the RaftCluster; optional if the namespace has only one')
    .option('--file <FILE>', 'output file, which must not exist (default: NAME-report-TIME.tar.gz)', parseOutputPath)
    .option('--tail <LINES>', 'number of recent lines to include from each log', parsePositive, 2000)
    .addHelpText(
      'after',
      `
The report contains Kubernetes objects, events, the operator's plan, metrics and recent logs. It never contains keys,
values or Secrets. Anything in environment variables, arguments, annotations and URLs that could be a secret is
redacted. Review the report before you share it: about.txt lists its contents and anything that could not be read.

Examples:
  kubectl quorate report
  kubectl quorate report db -n apps --file db-report.tar.gz`,
    )
    .action((name: string | undefined) => report(name, command.optsWithGlobals<Options>()));
}

async function report(name: string | undefined, options: Options): Promise<void> {
  const kubernetes = await openKubernetes(options);
  try {
    const cluster = await chooseCluster(kubernetes, name);
    const time = new Date();
    const directory = `${cluster.metadata.name}-report-${time.toISOString().slice(0, 19).replace(/[-:]/g, '')}Z`;
    const { file = `${directory}.tar.gz`, tail: tailLines } = options;
    if (existsSync(file)) throw new UserError(`${file} already exists: choose another name with --file`);
    const access = await openMembers(kubernetes, cluster);
    try {
      await untilInterrupted(async (signal) => {
        const collected = await collect({ kubernetes, cluster, access, tailLines, signal });
        const about = { path: 'about.txt', content: aboutText(cluster.metadata, time, collected) };
        const content = await archive(directory, [...collected.files, about], time);
        await writeAtomically(file, content, 0o600);
        warn(collected.missing.map((one) => `not included: ${one}`));
        if (options.output === 'json') printJson({ file, missing: collected.missing });
        else printLines([`${file}: ${collected.files.length + 1} files`]);
      });
    } finally {
      await access.close();
    }
  } finally {
    await kubernetes.close();
  }
}

function aboutText(
  { namespace, name }: { readonly namespace: string; readonly name: string },
  time: Date,
  { files, missing }: Collected,
): string {
  const lines = [
    `RaftCluster ${namespace}/${name}, collected at ${time.toISOString()} by kubectl-quorate ${VERSION.quorate}.`,
    '',
    'These files contain no keys, values or Secrets. Objects include only the fields that are known to hold no',
    'secrets; "(removed)" marks redacted text.',
    '',
    ...files.map(({ path }) => path).sort(),
    ...(missing.length === 0 ? [] : ['', 'Could not be read:', ...missing]),
  ];
  return lines.map((line) => `${line}\n`).join('');
}
