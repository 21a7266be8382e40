/** The settings as options of a command. */
import { type Command, Option } from 'commander';
import { etcdSettingAdvice } from './etcd-settings.ts';
import type { Flags } from './parse-config.ts';
import { type About, aboutSetting, configFile, settingNames, variableOf } from './settings.ts';

/** Adds one option for each setting, in groups, with variable and default in the help. */
export function addSettings(command: Command): Command {
  command.addOption(optionOf(configFile));
  for (const name of settingNames) command.addOption(optionOf(aboutSetting(name)));
  return command.configureOutput({ outputError: (message, write) => write(explainEtcdFlag(message)) });
}

/** Replaces commander's suggestion of a similar flag, which misleads for etcd's flags. */
function explainEtcdFlag(message: string): string {
  const flag = /^error: unknown option '--([\w-]+)/.exec(message)?.[1];
  const advice = flag === undefined ? null : etcdSettingAdvice(flag);
  return advice === null ? message : `error: --${flag} is an etcd flag: ${advice}\n`;
}

/**
 * The settings' flags that were given to a command on which `addSettings` was called, for `parseConfig`. The command's
 * other options are left out.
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
  return new Option(placeholder === null ? `--${flag}` : `--${flag} <${placeholder}>`, `${help} (${more})`).helpGroup(
    `${group}:`,
  );
}
