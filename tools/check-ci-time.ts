/** Fails if the recorded durations of the files in `.ci/run` add up to more than CI can run. */
import { describeExcessTime } from './test-runner/ci-time.ts';
import { findTests } from './test-runner/find-tests.ts';

const excess = describeExcessTime(findTests());
if (excess !== null) {
  console.error(excess);
  process.exitCode = 1;
}
