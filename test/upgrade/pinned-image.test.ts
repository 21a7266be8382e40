/** Tests that the current operator passes only known flags and variables to members pinned to a release's image. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { podTemplate } from '../../operator/resources/pod-template.ts';
import { anySpec, clusterOf, desired } from '../../operator/resources/testing/specs.ts';
import type { Environment, Flags } from '../../platform/process/configuration.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import fc from '../fast-check.ts';
import { releasedTree } from './released-tree.ts';

type ReleasedConfig = { parseConfig(flags: Flags, env: Environment, readFile: () => string): unknown };
type ReleasedSettings = { settingNames: readonly string[]; aboutSetting(name: string): { readonly flag: string } };

test(`a member of ${lastRelease.version} accepts the flags and variables of any pod`, async () => {
  const directory = pathToFileURL(join(await releasedTree(lastRelease), 'node/config/'));
  const { parseConfig } = (await import(new URL('parse-config.ts', directory).href)) as ReleasedConfig;
  const { settingNames, aboutSetting } = (await import(new URL('settings.ts', directory).href)) as ReleasedSettings;
  const known = settingNames.map((name) => aboutSetting(name).flag);
  await fc.assert(
    fc.property(anySpec, (spec) => {
      const { args, env } = memberOf({ ...clusterOf(), spec });
      const [command, ...given] = args;
      assert.equal(command, 'node');
      const flags = Object.fromEntries(given.map((arg) => asFlag(arg)));
      const unknown = Object.keys(flags).filter((flag) => !known.includes(flag));
      assert.deepEqual(unknown, [], 'a variable tells a member what a release may not know: unknown ones are ignored');
      parseConfig(flags, env, () => '');
    }),
  );
});

function memberOf(cluster: ReturnType<typeof clusterOf>): { args: readonly string[]; env: Environment } {
  const member = podTemplate(cluster, desired, 'Voters').spec!.containers[0]!;
  // The kubelet would substitute these variables.
  const args = member.args!.map((arg) => arg.replace('$(POD_NAME)', 'db-0').replace('$(POD_NAMESPACE)', 'apps'));
  return { args, env: Object.fromEntries(member.env!.map(({ name, value }) => [name, value])) };
}

function asFlag(arg: string): [string, string | true] {
  const [, flag, value] = /^--([\w-]+)(?:=(.*))?$/.exec(arg)!;
  return [flag!, value ?? true];
}
