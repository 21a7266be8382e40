/** The README of `quorate-client`, and the files that it links to. The package has them, because they have no URL. */
import { readFileSync } from 'node:fs';
import path from 'node:path/posix';

const README = 'client/README.md';
const RELATIVE_LINK = /\[([^\]]+)\]\((?!https?:)([^)#]+)(#[^)]*)?\)/g;

/**
 * @param root the directory of the repository
 * @returns the text of each file, by its path in the package
 */
export function clientDocuments(root: string): ReadonlyMap<string, string> {
  const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');
  const linked = read(README)
    .matchAll(RELATIVE_LINK)
    .map(([, , target]) => resolve(README, target!));
  const files = new Set([README, ...linked]);
  return new Map(
    files
      .values()
      .map((file) => [inPackage(file), file.endsWith('.md') ? relink(file, read(file), files) : read(file)]),
  );
}

/** Points each link at the package's copy. A link to any other file becomes that file's path in the repository. */
function relink(file: string, text: string, files: ReadonlySet<string>): string {
  return text.replaceAll(RELATIVE_LINK, (_, label: string, link: string, anchor = '') => {
    const target = resolve(file, link);
    if (!files.has(target)) return `${label} (\`${target}\` in Quorate's repository)`;
    return `[${label}](${path.relative(path.dirname(inPackage(file)), inPackage(target))}${anchor})`;
  });
}

function resolve(file: string, link: string): string {
  return path.join(path.dirname(file), link);
}

function inPackage(file: string): string {
  return file === README ? 'README.md' : file;
}
