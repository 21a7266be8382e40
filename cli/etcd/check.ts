/** `quorate etcd check` */
import type { Flags, Warning } from '../../node/config/etcd/given-flags.ts';
import { thisMachine } from '../../node/config/etcd/machine.ts';
import { translate } from '../../node/config/etcd/translate.ts';
import { checkStart, warningOf } from '../../node/startup/check-start.ts';

/**
 * @returns the exit code
 * @throws UserError or ConfigError for invalid flags, exactly as the start does
 */
export async function checkEtcd(
  flags: Flags,
  parserWarnings: readonly Warning[],
  allowsEmpty: boolean,
): Promise<number> {
  const { config, warnings } = translate(flags, process.env, thisMachine());
  const findings = [
    ...[...parserWarnings, ...warnings].map(({ event, fields }) => warningOf('flags', event, fields)),
    ...(await checkStart(config, process.env, allowsEmpty)),
  ];
  process.stdout.write(
    findings.map(({ status, topic, text }) => `${status.padEnd(9)}${topic.padEnd(14)}${text}\n`).join(''),
  );
  return findings.some(({ status }) => status === 'failed') ? 1 : 0;
}
