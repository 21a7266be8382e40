/** The tests of a release that must fail with this tree's code. Any other change of behavior breaks a working program. */

type Exception = {
  readonly file: string;
  readonly test: string;
  readonly reason: 'CorrectedWrongResult' | 'RefusalNowSucceeds';
  readonly change: string;
};

export const exceptionsByVersion: Readonly<Record<string, readonly Exception[]>> = {
  '0.10.0': [],
};
