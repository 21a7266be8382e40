/** Fails if a test file belongs to no suite, since nothing would run it. */
import { findTests } from './test-runner/find-tests.ts';
import { findSuiteProblems } from './test-runner/suites.ts';

const problems = findSuiteProblems(findTests());
for (const problem of problems) console.error(`${problem}: update tools/test-runner/suites.ts`);
if (problems.length > 0) process.exitCode = 1;
