/** Writes the release notes from the version's section of CHANGELOG.md. */

export type ReleaseNotesInput = {
  readonly version: string;
  /** The version of the previous release. */
  readonly lastVersion: string;
  /** Whether any pod template has changed, which restarts even the members that keep their image. */
  readonly isTemplateChanged: boolean;
  /** The text of CHANGELOG.md. */
  readonly changelog: string;
};

export function releaseNotes({ version, lastVersion, isTemplateChanged, changelog }: ReleaseNotesInput): string {
  return `# Quorate ${version}

Before you upgrade, apply the steps below. docs/guides/upgrading.md has the procedure.

## Do members restart?

**Yes**, when the operator is upgraded from ${lastVersion}. It rolls out its new image to every cluster without \`spec.image\` or
\`spec.version\`: one cluster at a time, one member at a time, and the leader last. Any other cluster keeps its image, and its
members ${isTemplateChanged ? 'restart if their pod template changes, as the steps below describe' : 'do not restart'}.

## Changes since ${lastVersion}

${withoutRelativeLinks(sectionOf(version, changelog))}

## Install

These commands are for a new installation. To upgrade, follow docs/guides/upgrading.md.

\`\`\`console
$ sha256sum --check SHA256SUMS
$ helm install quorate quorate-chart-${version}.tgz --namespace quorate-system --create-namespace
\`\`\`

Without Helm, run \`kubectl apply --server-side -f crds.yaml -f operator.yaml\`. For air-gapped clusters, \`images.txt\` names
the image to mirror, and \`quorate-image-${version}.tar\` contains it for x64 and arm64. You can also import it directly on each node:

\`\`\`console
$ ctr --namespace k8s.io images import quorate-image-${version}.tar
\`\`\`

On Debian or Ubuntu, run \`sudo apt install ./quorate_${version}_amd64.deb\`. On other machines, run
\`npm install --global ./quorate-linux-x64-${version}.tgz\`. Both packages also exist for arm64.
`;
}

function sectionOf(version: string, changelog: string): string {
  const section = changelog.split(/^## /m).find((text) => text.split(/\s/, 1)[0] === version);
  if (section === undefined) throw new Error(`CHANGELOG.md has no section "## ${version}": add one before the release`);
  return section.slice(section.indexOf('\n')).trim();
}

/** Relative links would be broken outside the repository, so they become plain paths. */
function withoutRelativeLinks(text: string): string {
  return text.replaceAll(/\[([^\]]+)\]\((?!https?:)([^)#]+)(?:#[^)]*)?\)/g, '$1 ($2)');
}
