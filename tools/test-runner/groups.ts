/**
 * Divides the slower test files into groups, and lists the paths that cannot affect each group. Every other file is one
 * of its inputs. A group runs without its irrelevant paths, so a wrong entry fails the tests that need the path.
 */
import type { TestFile } from './suites.ts';

/** Each pattern is the start of a path, or `*` and its end. A pattern after `!` excludes, and the last match applies. */
export type Patterns = readonly string[];

export type Group = { readonly name: string; readonly tests: Patterns; readonly irrelevant: Patterns };

const MANUAL = ['docs/', 'CHANGELOG/', '*.md'];
/** A group's own test files are always its inputs. */
const OTHER_TESTS = [
  '*.test.ts',
  '*.test.ts.snapshot',
  'test/docs/',
  'test/machines/',
  'test/durations.json',
  // An edit of this file still changes the inputs of each group that it affects.
  'tools/test-runner/groups.ts',
];
const OPERATOR = [
  'operator/',
  // `quorate cert` issues its certificates with this module.
  '!operator/certificates/',
  'cli/commands/operator.ts',
  'kubectl/',
  'charts/',
  'crds/',
  'deploy/',
  'monitoring/',
  'test/operator/',
  'test/e2e/',
  'test/crd/',
];
/** The operator shares the member's settings and some of its types, but none of these directories. */
const MEMBER = [
  'backup/',
  'standby/',
  'node/admission/',
  'node/console/',
  'node/data-directory/',
  'node/etcd/',
  'node/http-api/',
  'node/http2/',
  'node/migration/',
  'node/server/',
  'node/startup/',
  'node/transport/',
];
const FOR_MEMBERS = [...OPERATOR, ...MANUAL, ...OTHER_TESTS];

/** The first group that matches a file contains it. */
const groups: readonly Group[] = [
  {
    name: 'members-and-operator',
    tests: [
      'test/cli/arguments.',
      'test/cli/backup-reports.',
      'test/cli/restore-over-https.',
      'test/etcd/control-plane-migration.',
      'test/kubectl/',
      'test/monitoring/',
      '!test/monitoring/runbooks.',
      'test/processes/bundles.',
      'test/processes/heap-override.',
      'test/processes/loaded-packages.',
      'test/processes/pod-flags.',
      'test/processes/require-auth.',
      'test/processes/termination/',
      'test/processes/tls-clients.',
      'test/upgrade/operator-rollout.',
      'test/upgrade/pinned-image.',
      'test/upgrade/raft-cluster.',
    ],
    irrelevant: [...MANUAL, ...OTHER_TESTS],
  },
  { name: 'kubernetes', tests: ['test/e2e/', 'test/crd/'], irrelevant: [...MANUAL, ...OTHER_TESTS] },
  {
    name: 'docker',
    tests: ['test/docker/'],
    irrelevant: [...MANUAL, ...OTHER_TESTS, '!docs/guides/docker.md', '!test/docs/'],
  },
  { name: 'operator', tests: ['operator/', 'test/operator/'], irrelevant: [...MANUAL, ...OTHER_TESTS, ...MEMBER] },
  {
    name: 'modules',
    tests: ['backup/', 'cli/', 'client/', 'node/', 'standby/'],
    irrelevant: [...FOR_MEMBERS, '!client/long-lived.test.ts'],
  },
  {
    name: 'simulations',
    tests: ['test/simulation/', 'test/standby/', 'test/backups/'],
    irrelevant: [...FOR_MEMBERS, 'cli/', 'node/console/'],
  },
  { name: 'processes', tests: ['test/processes/', 'test/harness/', 'test/soak/'], irrelevant: FOR_MEMBERS },
  { name: 'cli', tests: ['test/cli/', '!test/cli/in-pod.', '!test/cli/top.'], irrelevant: FOR_MEMBERS },
  { name: 'etcd', tests: ['test/etcd/', '!test/etcd/documented.'], irrelevant: FOR_MEMBERS },
  { name: 'upgrades', tests: ['test/upgrade/', '!test/upgrade/interfaces/'], irrelevant: FOR_MEMBERS },
  { name: 'console', tests: ['test/ui/'], irrelevant: FOR_MEMBERS },
];

/** The tests of the manual, the packages and the tools, and all releaseOnly files. They run in the checkout. */
const EVERYTHING: Group = { name: 'everything', tests: [], irrelevant: [] };

/** @returns null for a file of the core suite, which always runs */
export function groupOf({ path, suite, releaseOnly }: TestFile): Group | null {
  if (suite === 'core') return null;
  return (releaseOnly ? undefined : groups.find(({ tests }) => matches(tests, path))) ?? EVERYTHING;
}

export function matches(patterns: Patterns, path: string): boolean {
  const last = patterns.findLast((signed) => {
    const pattern = signed.replace(/^!/, '');
    return pattern.startsWith('*') ? path.endsWith(pattern.slice(1)) : path.startsWith(pattern);
  });
  return last !== undefined && !last.startsWith('!');
}
