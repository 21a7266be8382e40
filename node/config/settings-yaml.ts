/** Parses the settings files of `quorate node` and `quorate etcd`. */
import { createRequire } from 'node:module';

export class InvalidYaml extends Error {}

/**
 * Reads all scalars as strings, so that 007, 1.10 or yes mean the same as in a flag.
 * @param dialect etcd's parser also accepts merge keys and repeated keys
 * @throws InvalidYaml
 */
export function parseSettingsYaml(text: string, dialect: 'Quorate' | 'Etcd'): unknown {
  // Loaded on first use, because most members have no configuration file. The parser is not bundled.
  const require = createRequire(import.meta.url);
  const { parse } = require('yaml') as typeof import('yaml');
  const isEtcd = dialect === 'Etcd';
  try {
    // Text copied from a web page may have a Unicode space after a key, which would hide the key from YAML.
    return parse(text.replace(/^( *[\w-]+:)[^\S\n]/gm, '$1 '), {
      schema: 'failsafe',
      customTags: ['null'],
      logLevel: 'error',
      merge: isEtcd,
      uniqueKeys: !isEtcd,
    });
  } catch (cause) {
    throw new InvalidYaml((cause as Error).message.split('\n')[0], { cause });
  }
}
