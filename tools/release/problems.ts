/** Finds all problems that block a release at once, before any slow step starts. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { APT_HELPER } from '../image/debian-packages.ts';
import { isRepository } from '../image/image-reference.ts';
import { isInstalled } from '../run-command.ts';
import { changedFiles, isCommitKnown } from './commit.ts';
import type { ReleaseOptions } from './options.ts';
import { lastRelease, releases } from './releases.ts';

const programs = [
  { program: 'helm', source: 'https://helm.sh/docs/intro/install' },
  { program: 'apt-get', source: 'Debian or Ubuntu: the image is made of Debian packages' },
  { program: APT_HELPER, source: 'Debian or Ubuntu: the image is made of Debian packages' },
  { program: 'dpkg-deb', source: 'apt-get install dpkg' },
  { program: 'readelf', source: 'apt-get install binutils' },
  { program: 'tar', source: 'apt-get install tar' },
  { program: 'npm', source: 'it comes with Node' },
];

const signer = { program: 'ssh-keygen', source: 'apt-get install openssh-client' };

/** Returns one message per problem, or none if the release can be built. */
export function problemsOf(version: string, options: ReleaseOptions): readonly string[] {
  const { out, repository, signingKey } = options;
  return [
    ...problemsOfPrograms(signingKey === null ? programs : [...programs, signer]),
    ...problemsOfDirectory(out),
    ...problemsOfWorkTree(),
    ...problemsOfVersion(version),
    ...(isRepository(repository)
      ? []
      : [`--image ${repository} is no name of an image without its tag, such as registry.example/team/quorate`]),
    ...(signingKey === null || existsSync(signingKey) ? [] : [`--sign-with ${signingKey}: there is no such file`]),
  ];
}

function problemsOfPrograms(needed: readonly { program: string; source: string }[]): readonly string[] {
  return needed
    .filter(({ program }) => !isInstalled(program))
    .map(({ program, source }) => `${program} is not installed (${source})`);
}

function problemsOfDirectory(out: string): readonly string[] {
  if (!existsSync(out)) return [];
  if (!statSync(out).isDirectory()) return [`${out} is a file; --out names a folder that is made`];
  return readdirSync(out).length === 0 ? [] : [`${out} is not empty: name another folder, or remove it first`];
}

function problemsOfWorkTree(): readonly string[] {
  const changed = changedFiles();
  if (changed.length === 0) return [];
  const some = changed.slice(0, 10).join('\n  ');
  const more = changed.length > 10 ? `\n  and ${changed.length - 10} more` : '';
  return [
    `the work tree is not what its commit holds; commit these, or put them away (git stash -u):\n  ${some}${more}`,
  ];
}

/** Rejects a version that is already released: nodes cache images by name, so they would keep running the old image. */
function problemsOfVersion(version: string): readonly string[] {
  const same = releases.findLast((release) => release.version === version);
  if (same !== undefined) {
    return [
      `${version} has been released (commit ${same.commit.slice(0, 7)}): raise the version first (docs/internals/releasing.md)`,
    ];
  }
  if (isCommitKnown(lastRelease.commit)) return [];
  return [`git has no commit of the last release, ${lastRelease.version}: clone with the whole history`];
}
