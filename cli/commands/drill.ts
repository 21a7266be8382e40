/** `quorate drill` */
import { type Command, InvalidArgumentError } from 'commander';
import { durationMs } from '../../platform/text/values.ts';
import { addConnectionOptions, type ConnectionOptions, clientOptions } from '../connection.ts';
import { linesOf } from '../drill/report/events.ts';
import { fileNameOf, writeReport } from '../drill/report/report-file.ts';
import { interruption } from '../interruption.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { parsePositive } from '../terminal/values.ts';

type Options = ConnectionOptions & {
  for?: number;
  writers: number;
  transferLeaderEvery?: number;
  reportFile?: string;
};

export function define(command: Command): void {
  addConnectionOptions(
    command
      .option('--for <TIME>', 'duration, such as 90s, 5m or 1h (default: until Ctrl-C)', parseTime)
      .option('--transfer-leader-every <TIME>', 'transfer leadership at this interval', parseTime)
      .option('--writers <N>', 'number of writers; each makes up to 60 writes per second', parsePositive, 4)
      .option(
        '--report-file <FILE>',
        'file for the JSON report (default: quorate-drill-TIME.json; no file with --json)',
      )
      .addHelpText(
        'after',
        `
Writes and reads its own keys under quorate-drill/ while you inject faults: kill a member, cut the network, or upgrade.
It reports every interval without an acknowledged write. At the end it verifies that every acknowledged write was applied
exactly once, that no read was stale, and that a quorum has the same keys. It then deletes its keys; if it is killed, they
expire after three minutes.

The exit code is 1 if data was lost, if no member responded to a request within --timeout, or if the members did not
become healthy within --timeout at the start. The drill needs administrator access: the root role if authentication is enabled.

Examples:
  quorate drill                       run until Ctrl-C
  quorate drill --for 10m --transfer-leader-every 30s`,
      )
      .action(run),
    '60s',
  );
}

const time = durationMs('1ms', '7d');

function parseTime(text: string): number {
  const { success, data, error } = time.safeParse(text);
  if (!success) throw new InvalidArgumentError(`It ${error.issues[0]!.message}.`);
  return data;
}

async function run(options: Options): Promise<void> {
  const { drill } = await import('../drill/drill.ts');
  const interrupted = interruption();
  const report = await drill({
    // A standby's outdated value would count as a violation.
    clientOptions: { ...(await clientOptions(options)), onStandbyRead: undefined },
    writers: options.writers,
    forMs: options.for ?? null,
    interrupted,
    transferEveryMs: options.transferLeaderEvery ?? null,
    onEvent: (event) => (options.json ? printJson(event) : printLines(linesOf(event))),
  });
  if (report.verdict === 'FAILED') process.exitCode = 1;
  const file = options.reportFile ?? (options.json ? null : fileNameOf('quorate-drill', new Date(report.ended)));
  if (file !== null) await writeReport(report, file, (line) => (options.json ? undefined : printLines([line])));
}
