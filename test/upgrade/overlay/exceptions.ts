/** The tests of a release that must fail with this tree's code. Any other change of behavior breaks a working program. */

type Exception = {
  readonly file: string;
  readonly test: string;
  readonly reason: 'CorrectedWrongResult' | 'RefusalNowSucceeds';
  readonly change: string;
};

export const exceptionsByVersion: Readonly<Record<string, readonly Exception[]>> = {
  '0.6.0': [
    {
      file: 'client/arguments.test.ts',
      test: 'the argument table covers every client method',
      reason: 'RefusalNowSucceeds',
      change: 'The client has the new internal method `leaderView`.',
    },
    {
      file: 'node/http-api/server/admin-auth.test.ts',
      test: 'the administrative routes are those that change, copy or inspect the cluster',
      reason: 'RefusalNowSucceeds',
      change: 'The new route `GET /v1/cluster/leader` returned 404.',
    },
    {
      file: 'node/http-api/server/errors.test.ts',
      test: 'every route is documented',
      reason: 'RefusalNowSucceeds',
      change: "The release's manual lacks the new route `GET /v1/cluster/leader`.",
    },
    {
      file: 'cli/import/formats.test.ts',
      test: 'an error response needs --format, but settings with similar names do not',
      reason: 'RefusalNowSucceeds',
      change: 'A named file that looks like an error response is imported with a warning.',
    },
  ],
};
