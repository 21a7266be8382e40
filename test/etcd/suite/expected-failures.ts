/**
 * The tests of etcd's suite that Quorate fails, with the reason for each. docs/internals/testing.md repeats the list. A
 * listed test that passes fails the run.
 */
export const expectedFailures: ReadonlyMap<string, string> = new Map([
  [
    'TestAuthority',
    "It reads the `:authority` header from the debug log of Go's HTTP/2 library (`GODEBUG=http2debug=2`), which only a Go server writes.",
  ],
]);
