/** The tests of a release that must fail with this tree's code. Any other change of behavior breaks a working program. */

type Exception = {
  readonly file: string;
  readonly test: string;
  readonly reason: 'CorrectedWrongResult' | 'RefusalNowSucceeds';
  readonly change: string;
};

export const exceptionsByVersion: Readonly<Record<string, readonly Exception[]>> = {
  '0.5.0': [
    {
      file: 'cli/import/formats.test.ts',
      test: 'ambiguous and unsupported input is rejected with its cause',
      reason: 'RefusalNowSucceeds',
      change: 'Lists and nulls are imported.',
    },
    {
      file: 'client/arguments.test.ts',
      test: 'the argument table covers every client method',
      reason: 'RefusalNowSucceeds',
      change: 'The client has the new method `quorumElsewhere`.',
    },
    {
      file: 'client/join.test.ts',
      test: 'replace first removes a member that has another name and address',
      reason: 'CorrectedWrongResult',
      change: 'A mistyped ID removed a healthy voter. The member is now removed only if it is lost.',
    },
    {
      file: 'node/http-api/server/admin-auth.test.ts',
      test: 'the administrative routes are those that change, copy or inspect the cluster',
      reason: 'RefusalNowSucceeds',
      change: 'The new route `POST /v1/quorum-elsewhere` returned 404.',
    },
    {
      file: 'node/http-api/server/errors.test.ts',
      test: 'every route is documented',
      reason: 'RefusalNowSucceeds',
      change: "The release's manual lacks the new routes `POST /v1/quorum-elsewhere` and `GET /v1/uploads`.",
    },
    {
      file: 'test/cli/member-kinds.test.ts',
      test: 'every client command in the command table has a step',
      reason: 'RefusalNowSucceeds',
      change: 'The new command `quorate alarm` was unknown.',
    },
  ],
  '0.6.0': [
    {
      file: 'cli/import/formats.test.ts',
      test: 'an error response needs --format, but settings with similar names do not',
      reason: 'RefusalNowSucceeds',
      change: 'A named file that looks like an error response is imported with a warning.',
    },
  ],
};
