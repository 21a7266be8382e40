/** The `QUORATE_*` variables that `quorate etcd` accepts: only those for settings that have no etcd flag. */

import type { Environment } from '../../process/configuration.ts';
import { UserError } from '../../text/user-error.ts';
import type { Config } from '../config.ts';
import { parseConfig } from '../parse-config.ts';
import { aboutSetting, type SettingName, settingVariables, variableOf } from '../settings.ts';

const ownSettings: readonly SettingName[] = [
  'requestTimeoutMs',
  'slowLeaderHandover',
  'stopTimeoutMs',
  'maxProposalsInFlight',
  'maxProposalBytesInFlight',
  'maxUncommittedBytes',
  'maxEntriesBytesPerMessage',
  'maxInflightMessages',
  'maxInflightBytes',
  'watcherQueueBytes',
  'snapshotBytesPerSecond',
  'snapshotTransfer',
  'maxLogBytes',
  'logTailBytes',
  'logArchiveBytes',
  'minFreeBytes',
  'resumeFreeBytes',
  'adminTokenFile',
  'terminationLog',
  'memoryLimitBytes',
];

export const ownVariables: readonly string[] = ownSettings.map((name) => variableOf(aboutSetting(name).flag));

/**
 * Quorate's default configuration, with the variables in `ownVariables` applied.
 *
 * @throws UserError or ConfigError. Other settings are refused rather than ignored, because some restrict access.
 */
export function baseConfig(env: Environment): Config {
  // Ignore QUORATE_DATA_DIR, which the container image always sets for `quorate node`.
  const { QUORATE_DATA_DIR: _, ...variables } = env;
  const others = settingVariables.filter((variable) => variables[variable] && !ownVariables.includes(variable));
  if (others.length > 0) {
    throw new UserError(`${others.join(', ')} cannot be combined with etcd's command line: use etcd's flags instead`);
  }
  return parseConfig({}, variables, () => '');
}
