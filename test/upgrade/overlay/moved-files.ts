/** The files that a release's tests import and that have moved since, each with the file that has its exports now. */

export const movedFilesByVersion: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '0.10.0': {},
};
