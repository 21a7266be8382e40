/** Checks `spec.config.settings` with the parser of the operator's own version of the member. */
import { configSchema } from '../../../node/config/config.ts';
import { aboutSetting, type SettingName, settingNames } from '../../../node/config/settings.ts';
import { quantityValue } from '../../api/quantity.ts';
import { withMemberUnit } from '../../api/setting-units.ts';
import type { RaftClusterSpec } from '../../api/types.ts';

/** Names each invalid setting and its allowed values; undefined if all are valid. */
export function findSettingsError(spec: RaftClusterSpec): string | undefined {
  const given = readEffectiveSettings(spec);
  if (given.size === 0) return undefined;
  const { error } = configSchema.safeParse({
    ...Object.fromEntries(settingNames.map((name) => [name, aboutSetting(name).fallback])),
    ...Object.fromEntries([...given].map(([name, value]) => [name, withMemberUnit(value)])),
    // Some limits must hold at least one request.
    maxRequestBytes: String(Math.floor(quantityValue(spec.config.maxRequestSize)!)),
  });
  const problems = (error?.issues ?? []).flatMap(({ path, message }) => {
    const name = path[0] as SettingName;
    return given.has(name) ? [`spec.config.settings.${aboutSetting(name).flag}: '${given.get(name)}' ${message}`] : [];
  });
  return problems.length === 0 ? undefined : problems.join('; ');
}

/** The member ignores an empty value. */
function readEffectiveSettings({ config }: RaftClusterSpec): ReadonlyMap<SettingName, string> {
  return new Map(
    settingNames.flatMap((setting) => {
      const { flag } = aboutSetting(setting);
      const value = config.settings?.[flag] ?? '';
      return value === '' ? [] : [[setting, value] as const];
    }),
  );
}
