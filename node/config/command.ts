/** Exposes the settings as command-line options. */
import { type Command, Option } from 'commander';
import type { Flags } from '../../platform/process/configuration.ts';
import { etcdSettingAdvice } from './etcd/node-advice.ts';
import { type About, aboutSetting, configFile, settingNames, variableOf } from './settings.ts';

/** Adds a grouped option for each setting, with its environment variable and default in the help. */
export function addSettings(command: Command): Command {
  command.addOption(optionOf(configFile));
  for (const name of settingNames) command.addOption(optionOf(aboutSetting(name)));
  return command.configureOutput({ outputError: (message, write) => write(explainEtcdFlag(message)) });
}

/**
 * Gives specific advice if an unknown option is an etcd flag. Commander would suggest a flag with a similar name, which
 * would be misleading.
 */
function explainEtcdFlag(message: string): string {
  const flag = /^error: unknown option '--([\w-]+)/.exec(message)?.[1];
  const advice = flag === undefined ? null : etcdSettingAdvice(flag);
  return advice === null ? message : `error: --${flag} is an etcd flag: ${advice}\n`;
}

/**
 * Returns the settings that the user passed as flags, as input for `parseConfig`. Options that `addSettings` did not
 * add are omitted.
 */
export function settingsGiven(command: Command): Flags {
  const known = new Set([configFile.flag, ...settingNames.map((name) => aboutSetting(name).flag)]);
  const given: Record<string, string | boolean> = {};
  for (const option of command.options) {
    const flag = option.long!.slice(2);
    const value: unknown = command.getOptionValue(option.attributeName());
    if (known.has(flag) && (typeof value === 'string' || typeof value === 'boolean')) given[flag] = value;
  }
  return given;
}

function optionOf({ flag, placeholder, fallback, help, group }: About): Option {
  const more = [`${variableOf(flag)}`, ...(fallback === null ? [] : [`default ${fallback}`])].join(', ');
  return new Option(
    placeholder === null ? `--${flag} [BOOLEAN]` : `--${flag} <${placeholder}>`,
    `${help} (${more})`,
  ).helpGroup(`${group}:`);
}
