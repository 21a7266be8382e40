/** A backup ID consists of the revision and the time, such as `4711-20261223T170500Z`. */

export function backupId(revision: number, takenAt: Date): string {
  return `${revision}-${takenAt.toISOString().replace(/\.\d+|[-:]/g, '')}`;
}

/** The time in a backup ID; null if the text is not a backup ID. */
export function takenAtOf(id: string): Date | null {
  const match = /^\d+-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/.exec(id);
  if (match === null) return null;
  const [, year, month, day, hour, minute, second] = match;
  return new Date(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
}
