import { createRequire } from 'node:module';

/** Loads the YAML parser on first use, because most members have no configuration file. It is not bundled. */
export function loadYaml(): typeof import('yaml') {
  const require = createRequire(import.meta.url);
  return require('yaml');
}
