/** An error that the user can fix or needs to know about. It is printed as one line. */
export class BackupError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'BackupError';
  }
}

/** An error that retrying cannot fix, such as a missing key or setting. */
export class PermanentError extends BackupError {}

/** A stored object no longer has the content that was written. */
export class ObjectCorrupt extends BackupError {}
