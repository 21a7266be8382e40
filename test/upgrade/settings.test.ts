// @test {"releaseOnly": true}

/** Tests that a release's flags, variables and configuration files have the same meaning in this version. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { Config } from '../../node/config/config.ts';
import { parseConfig } from '../../node/config/parse-config.ts';
import { variableOf } from '../../node/config/settings.ts';
import type { Environment, Flags } from '../../platform/process/configuration.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import { releasedTree } from './released-tree.ts';

type Parse = typeof parseConfig;
type ReleasedSettings = {
  settingNames: readonly string[];
  aboutSetting(name: string): { readonly flag: string; readonly placeholder: string | null };
};

/** Candidate values for every setting. Only those that the release accepts are compared. */
const VALUES = [
  ...['0', '1', '3', '64', '2.5', 'true', 'false', 'simple', 'debug', 'warn'],
  ...['100ms', '250ms', '1s', '1.5s', '5m', '1h', '30d', '1048576', '1MiB', '1.5MiB', '64MB', '2GiB'],
  ...['m1', 'node-1.example_a', '{{hostname}}'],
  ...['127.0.0.1:9001', '[::1]:9001', 'localhost:9001', '0.0.0.0:9001', '{{private}}:9001'],
  ...['http://10.0.0.1:2379', 'https://a.example:2379', 'http://10.0.0.1:2379,http://10.0.0.2:2379'],
  'm1=http://10.0.0.1:2379,m2=http://10.0.0.2:2379',
];

const PATHS = ['data', 'data/here', '/var/lib/quorate', '/with a space/tls.crt'];

/** The changelog has this change: without the setting, the member keeps a log for an archiver that asks for one. */
const CHANGED_DEFAULT = { logArchiveBytes: null };

test(`settings of ${lastRelease.version} are accepted with the same meaning`, async () => {
  const directory = pathToFileURL(join(await releasedTree(lastRelease), 'node/config/'));
  const { parseConfig: released } = (await import(new URL('parse-config.ts', directory).href)) as {
    parseConfig: Parse;
  };
  const { settingNames, aboutSetting } = (await import(new URL('settings.ts', directory).href)) as ReleasedSettings;
  let taken = 0;
  for (const { flag, placeholder } of settingNames.map((name) => aboutSetting(name))) {
    for (const value of placeholder === 'DIR' || placeholder === 'FILE' ? PATHS : VALUES) {
      const ways: readonly [Flags, Environment, string][] = [
        [{ [flag]: value }, {}, ''],
        [{}, { [variableOf(flag)]: value }, ''],
        // Write numbers and booleans without quotes, as users do.
        [{ config: 'settings.yaml' }, {}, `${flag}: ${/^[\w.]+$/.test(value) ? value : JSON.stringify(value)}\n`],
      ];
      for (const [flags, env, file] of ways) {
        const before = outcome(released, flags, env, file);
        if (before === null) continue;
        taken++;
        const reported = JSON.stringify({ ...flags, ...env, file });
        assert.partialDeepStrictEqual(
          parseConfig(flags, env, () => file),
          flag === 'log-archive-size' ? before : { ...before, ...CHANGED_DEFAULT },
          reported,
        );
      }
    }
  }
  assert.ok(taken > settingNames.length);
});

/** The parsed settings; null if they are rejected. */
function outcome(parse: Parse, flags: Flags, env: Environment, file: string): Config | null {
  try {
    return parse(flags, env, () => file);
  } catch {
    return null;
  }
}
