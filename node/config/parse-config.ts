/**
 * Merges flags, environment variables and a file, in that order of precedence, into a `Config`. It does no I/O itself.
 */

import type { z } from 'zod';
import { ConfigError, type Environment, type Flags } from '../../platform/process/configuration.ts';
import { reasonOf } from '../../platform/text/file-error-reason.ts';
import { unexpandedPathProblem } from '../../platform/text/unexpanded-path.ts';
import { type Config, configSchema } from './config.ts';
import { etcdSettingAdvice } from './etcd/node-advice.ts';
import { aboutSetting, configFile, type SettingName, settingNames, settingVariables, variableOf } from './settings.ts';
import { InvalidYaml, parseSettingsYaml } from './settings-yaml.ts';
import { suggestName } from './suggest-name.ts';

/** A setting's raw text, and its source for error messages. */
type Found = { readonly text: string; readonly where: string };

/**
 * @param readFile a function that reads the file named by `--config` or `QUORATE_CONFIG`
 * @param isInUse whether a path already holds data. Such a path is accepted even if it looks mistyped, such as
 * `~/data`.
 * @throws ConfigError that names each invalid setting, its value and the allowed values
 */
export function parseConfig(
  flags: Flags,
  env: Environment,
  readFile: (file: string) => string,
  isInUse: (path: string) => boolean = () => false,
): Config {
  rejectMisspelledVariables(env);
  const fromFile = readSettingsFile(flags, env, readFile);
  const found = new Map<string, Found>();
  for (const setting of settingNames) {
    const { flag } = aboutSetting(setting);
    const value = fromFlags(flags, flag) ?? fromEnvironment(env, flag) ?? fromFile.get(flag);
    if (value !== undefined) found.set(setting, value);
  }
  const isTyped = (setting: SettingName): boolean => flags[aboutSetting(setting).flag] !== undefined;
  for (const typed of settingNames.filter(isTyped))
    for (const other of excludedBy[typed] ?? []) if (!isTyped(other)) found.delete(other);
  const texts = settingNames.map((name) => [name, found.get(name)?.text ?? aboutSetting(name).fallback]);
  const result = configSchema.safeParse(Object.fromEntries(texts));
  const problems = result.success ? [] : result.error.issues.map((issue) => describe(issue, found));
  problems.push(...mistakenPaths(found, isInUse));
  if (result.success && problems.length === 0) return result.data;
  throw new ConfigError(problems);
}

/**
 * Mutually exclusive ways to bootstrap or join. A flag overrides conflicting settings from the environment or the file.
 */
const excludedBy: { readonly [Name in SettingName]?: readonly SettingName[] } = {
  initialCluster: ['bootstrapExpect', 'join', 'replace'],
  bootstrapExpect: ['initialCluster', 'replace'],
  join: ['initialCluster'],
  replace: ['initialCluster', 'bootstrapExpect'],
};

function mistakenPaths(found: ReadonlyMap<string, Found>, isInUse: (path: string) => boolean): string[] {
  return settingNames.filter(isPath).flatMap((name) => {
    const { text, where } = found.get(name) ?? { text: '', where: '' };
    const mistake = unexpandedPathProblem(text.trim());
    return mistake === null || isInUse(text.trim()) ? [] : [`${where}: '${text}' ${mistake}`];
  });
}

function isPath(name: SettingName): boolean {
  return ['FILE', 'DIR'].includes(aboutSetting(name).placeholder ?? '');
}

function describe(issue: z.core.$ZodIssue, found: ReadonlyMap<string, Found>): string {
  const name = String(issue.path[0]) as SettingName;
  const about = aboutSetting(name);
  const { text, where } = found.get(name) ?? { text: about.fallback ?? '', where: `--${about.flag} (its default)` };
  return `${where}: '${text}' ${issue.message}`;
}

function fromFlags(flags: Flags, flag: string): Found | undefined {
  const value = flags[flag];
  return value === undefined ? undefined : { text: String(value), where: `--${flag}` };
}

/** An empty variable counts as unset, because Compose files and manifests omit values that way. */
function fromEnvironment(env: Environment, flag: string): Found | undefined {
  const variable = variableOf(flag);
  const value = env[variable];
  return value === undefined || value === '' ? undefined : { text: value, where: variable };
}

/**
 * Rejects a variable that is within two edits of a known one. Other unknown variables are allowed, because Kubernetes
 * and the CLI have their own QUORATE_* variables.
 */
function rejectMisspelledVariables(env: Environment): void {
  for (const variable of Object.keys(env)) {
    if (!variable.startsWith('QUORATE_') || settingVariables.includes(variable)) continue;
    const meant = suggestName(variable, settingVariables, 2);
    if (meant !== null) throw new ConfigError([`${variable} is not a setting; did you mean ${meant}?`]);
  }
}

function readSettingsFile(
  flags: Flags,
  env: Environment,
  readFile: (file: string) => string,
): ReadonlyMap<string, Found> {
  const file = fromFlags(flags, configFile.flag) ?? fromEnvironment(env, configFile.flag);
  if (file === undefined) return new Map();
  const content = parseFile(file.text, readFile);
  const known = settingNames.map((name) => aboutSetting(name).flag);
  const found = new Map<string, Found>();
  const problems: string[] = [];
  const isEtcdFile = Object.keys(content).some((key) => !known.includes(key) && etcdSettingAdvice(key) !== null);
  for (const [key, value] of Object.entries(content)) {
    if (value === null) continue;
    if (!known.includes(key)) {
      problems.push(`${file.text}: ${describeUnknownKey(key, known, isEtcdFile)}`);
    } else if (typeof value === 'object' && !isListOfTexts(value)) {
      problems.push(`${file.text}: '${key}' must be a string, a number or a list of strings; ${QUOTES}`);
    } else {
      found.set(key, { text: String(value), where: `${file.text}: ${key}` });
    }
  }
  if (problems.length > 0) throw new ConfigError(problems);
  return found;
}

/**
 * Describes an unknown key. For an etcd configuration file, only very similar names are suggested, because the key is
 * probably an etcd setting rather than a typo.
 */
function describeUnknownKey(key: string, known: readonly string[], isEtcdFile: boolean): string {
  const advice = etcdSettingAdvice(key);
  if (advice !== null) return `'${key}' is an etcd setting: ${advice}`;
  const meant = suggestName(key, known, isEtcdFile ? 2 : Math.max(2, Math.floor(key.length / 2)));
  return `'${key}' is not a setting${meant === null ? '' : `; did you mean '${meant}'?`}`;
}

function isListOfTexts(value: object): boolean {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}

const QUOTES = "a value with braces, brackets or ': ' needs quotes, as in listen-client: '{{private}}:2379'";

function parseFile(file: string, readFile: (file: string) => string): object {
  let content: unknown;
  try {
    content = parseSettingsYaml(readFile(file), 'Quorate');
  } catch (error) {
    const why = error instanceof InvalidYaml ? `${error.message} (${QUOTES})` : reasonOf(error);
    throw new ConfigError([`cannot read the settings in ${file}: ${why}`]);
  }
  if (content === null || content === undefined) return {};
  if (typeof content !== 'object' || Array.isArray(content)) {
    throw new ConfigError([
      `cannot read the settings in ${file}: it must be a YAML mapping, with lines like 'election-timeout: 1s'`,
    ]);
  }
  return content;
}
