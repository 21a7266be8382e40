/** What the readers of all input formats produce. */

export type Entry = {
  readonly key: Buffer;
  readonly value: Buffer;
  /** The position for error messages, such as `line 7`. */
  readonly position: string;
  readonly isLeased?: boolean;
  /** Whether the key has Consul flags, which Quorate cannot store. */
  readonly hasFlags?: boolean;
  /** The prefix that was given to `quorate export`, renamed like the key. */
  readonly exportPrefix?: Buffer;
  /** Identifies the listing that has the entry, if that kind of listing can omit values, as with `--keys-only`. */
  readonly listingId?: number;
  /** Whether the entry is from `quorate get --json`, whose output does not show that it is complete. */
  readonly mayBePartial?: boolean;
};

/** `Partial`: the input lacks some keys of its source. */
export type Warn = (message: string, cause?: 'Partial') => void;

export const FORMAT_ADVICE =
  'import reads a JSON or YAML object, a .env or .properties file, {"key":"KEY","value":"VALUE"} lines, and the output of ' +
  'quorate export, quorate get --json, etcdctl get -w json or consul kv export. ' +
  'To store a file as one value, use quorate put KEY < FILE';
