/**
 * `npm run soak`. See docs/internals/testing.md. A failure prints a replay command, which repeats the requests but not
 * their timing. On a slow machine, raise `--episode-seconds`.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Members } from './members.ts';
import { parseOptions } from './options.ts';
import { Report } from './report.ts';
import { runSoak } from './soak.ts';

const options = parseOptions(process.argv.slice(2));
const directory = mkdtempSync(join(tmpdir(), 'quorate-soak-'));
const members = new Members(directory);
const report = new Report(options, directory);

process.once('exit', (code) => {
  members.destroy();
  if (code === 0) rmSync(directory, { recursive: true });
  else console.log(`The members' logs and the requests of all episodes are in ${directory}`);
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.once(signal, () => process.exit(128 + constants.signals[signal]));
}

report.progress(`seed ${options.seed}, logs in ${directory}`);
try {
  await runSoak(options, members, report);
} catch (error) {
  report.addFindings('the run ended early', [{ kind: 'NoRecovery', detail: (error as Error).message }]);
}
report.printSummary();
process.stdout.write('', () => process.exit(report.hasFindings ? 1 : 0));
