/**
 * Writes the release notes for those who run Quorate. docs/guides/upgrading.md tells what has changed for them, in the words
 * of whoever changed it.
 */
import path from 'node:path';

export type NotesFacts = {
  readonly version: string;
  /** The version of the release before. */
  readonly lastVersion: string;
  /** Whether members restart that keep their image. */
  readonly isTemplateChanged: boolean;
  /** The text of docs/guides/upgrading.md. */
  readonly upgrading: string;
};

export function releaseNotes({ version, lastVersion, isTemplateChanged, upgrading }: NotesFacts): string {
  return `# Quorate ${version}

## Do members restart?

**Yes**, when the operator is upgraded from ${lastVersion}: it gives its new image to every cluster that names none of its own,
one cluster after the other, and there one member after the other, the leader last. A cluster with \`spec.image\` keeps
its image. Its members ${isTemplateChanged ? 'restart all the same, for their pod template has changed' : 'do not restart'}.

## What has changed since ${lastVersion}

${changesSince(lastVersion, upgrading)}

## Install

\`\`\`console
$ sha256sum --check SHA256SUMS
$ helm upgrade --install quorate quorate-chart-${version}.tgz --namespace quorate-system --create-namespace
\`\`\`

Without Helm: \`kubectl apply --server-side -f operator.yaml\`. Where nodes reach no registry: \`images.txt\` names the image to
mirror, and \`quorate-image-${version}.tar\` holds it for x64 and arm64. A node takes it without a mirror, too:

\`\`\`console
$ ctr --namespace k8s.io images import quorate-image-${version}.tar
\`\`\`
`;
}

/**
 * The section of the page that tells what has changed since the last release. Links to other pages would lead nowhere
 * from here, so those pages are named instead.
 */
function changesSince(lastVersion: string, page: string): string {
  const heading = `## Since ${lastVersion}\n`;
  const [, rest] = page.split(heading);
  if (rest === undefined) throw new Error(`docs/guides/upgrading.md has no heading "${heading.trimEnd()}"`);
  const section = rest.split(/^## /m)[0]!.trim();
  return section.replaceAll(/\[([^\]]+)\]\((?!https?:)([^)#]+)(?:#[^)]*)?\)/g, (_, text: string, target: string) => {
    const file = path.posix.join('docs/guides', target);
    const isNameOfFile = path.posix.basename(text, '.md') === path.posix.basename(file, '.md');
    return isNameOfFile ? file : `${text} (${file})`;
  });
}
