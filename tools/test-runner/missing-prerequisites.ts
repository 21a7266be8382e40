/** Checks the prerequisites of the selected files before any test runs, and installs them on request. */
import { spawnSync } from 'node:child_process';
import { type Prerequisite, type PrerequisiteName, prerequisites } from './prerequisites.ts';
import type { TestFile } from './suites.ts';

/** @returns one message for each prerequisite that is still missing */
export function findMissingPrerequisites(files: readonly TestFile[], shouldInstall: boolean): string[] {
  const messages: string[] = [];
  for (const [name, { description, isMet, remedy }] of Object.entries<Prerequisite>(prerequisites)) {
    const dependents = files.filter(({ needs }) => needs.includes(name as PrerequisiteName));
    if (dependents.length === 0 || isMet()) continue;
    if (shouldInstall && 'command' in remedy) {
      console.log(`$ ${remedy.command}`);
      spawnSync(remedy.command, { shell: true, stdio: 'inherit' });
      if (isMet()) continue;
    }
    const others = dependents.length > 1 ? ` and ${dependents.length - 1} more` : '';
    const fix = 'command' in remedy ? `Install: ${remedy.command}` : `To get it, ${remedy.advice}`;
    messages.push(`Missing: ${description}\n  Needed by ${dependents[0]!.path}${others}\n  ${fix}`);
  }
  return messages;
}
