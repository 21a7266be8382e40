/** Extracts the examples of the migration guide, so that the deployments run what the guide says. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { root } from '../../docs/console-lines.ts';

/** Parses the YAML block of a page in docs/migration/ that contains the text. */
export function yamlInGuide<T>(page: string, text: string): T {
  const blocks = [...readFileSync(join(root, 'docs/migration', page), 'utf8').matchAll(/```yaml\n(.*?)```/gs)];
  const block = blocks.map(([, body]) => body!).find((body) => body.includes(text));
  assert.ok(block !== undefined, `${page} has no YAML block with ${text}`);
  return parse(block);
}
