/**
 * The runbooks, with their shared steps copied from tools/runbook-steps/. A reader under an alert needs every command
 * on one page, so the runbooks repeat these steps instead of linking to them.
 */
import { globSync, readFileSync } from 'node:fs';

/** A list item whose first line ends in `<!-- shared step: NAME -->`, with its indented lines. */
const SHARED_STEP = /^(- |\d+\. ).* (<!-- shared step: ([\w-]+) -->)(?:\n+ .*)*/gm;

export function runbookPages(): readonly { readonly file: string; readonly text: string }[] {
  return globSync('docs/runbooks/*.md').map((file) => ({
    file,
    text: readFileSync(file, 'utf8').replace(SHARED_STEP, (_, bullet: string, comment: string, name: string) => {
      const [first, ...rest] = readFileSync(`tools/runbook-steps/${name}.md`, 'utf8').trimEnd().split('\n');
      const indented = rest.map((line) => (line === '' ? '' : ' '.repeat(bullet.length) + line));
      return [`${bullet}${first} ${comment}`, ...indented].join('\n');
    }),
  }));
}
