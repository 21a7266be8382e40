/**
 * The tests of etcd's suite that Quorate fails, with the reason for each. docs/internals/testing.md repeats the list. A
 * listed test that passes fails the run.
 */
export const expectedFailures: ReadonlyMap<string, string> = new Map([]);
