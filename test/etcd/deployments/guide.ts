/** Extracts the examples of the migration guide, so that the deployments run what the guide says. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { root } from '../../docs/console-lines.ts';

export const GUIDE = 'docs/migration/from-etcd.md';

/** Parses the YAML block that contains the text. */
export function yamlInGuide<T>(text: string): T {
  const blocks = [...readFileSync(join(root, GUIDE), 'utf8').matchAll(/```yaml\n(.*?)```/gs)];
  const block = blocks.map(([, body]) => body!).find((body) => body.includes(text));
  assert.ok(block !== undefined, `${GUIDE} has no YAML block with ${text}`);
  return parse(block);
}
