/** Preloaded into a test file. One failure kills a mutant, so the remaining tests would only cost time. */
import { afterEach, type TestContext } from 'node:test';

afterEach((t) => {
  if ((t as TestContext).error) process.exit(1);
});
