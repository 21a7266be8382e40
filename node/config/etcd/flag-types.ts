/** The value types of etcd's flags, with the syntax of Go's `flag` package. */
import { parseDuration } from '../../../platform/text/duration.ts';

export type FlagType<T> = {
  /**
   * The value's placeholder in the help; null for a flag that, like a boolean, takes a value only as `--flag=value`.
   */
  readonly placeholder: string | null;
  /** Completes the sentence "must be …". */
  readonly allowed: string;
  /** Returns undefined if the text is invalid. */
  readonly parse: (text: string) => T | undefined;
};

export function text(placeholder: string): FlagType<string> {
  return { placeholder, allowed: 'text', parse: (value) => value };
}

export const file: FlagType<string> = text('FILE');

export const bool: FlagType<boolean> = {
  placeholder: null,
  allowed: 'true or false',
  parse: (value) =>
    /^(?:1|t|T|true|True|TRUE)$/.test(value) ? true : /^(?:0|f|F|false|False|FALSE)$/.test(value) ? false : undefined,
};

/** The flags of etcd 0.4, which etcd still accepts with or without a value. */
export const obsolete: FlagType<string> = { ...text(''), placeholder: null };

export const int: FlagType<number> = { placeholder: 'NUMBER', allowed: 'a whole number', parse: parseInteger };

export const uint: FlagType<number> = {
  placeholder: 'NUMBER',
  allowed: 'a whole number without a sign or a unit',
  parse: (value) => (/^[+-]/.test(value) ? undefined : parseInteger(value)),
};

/** Go takes the base from the prefix, so a leading zero means octal. */
function parseInteger(value: string): number | undefined {
  const match = /^([+-]?)(0x[\da-f]+|0o?[0-7]+|0b[01]+|0|[1-9]\d*)$/i.exec(value.replace(/(?<=\w)_(?=[\da-f])/gi, ''));
  if (match === null) return undefined;
  const magnitude = Number(match[2]!.replace(/^0(?=\d)/, '0o'));
  if (magnitude >= 2 ** 64) return undefined;
  return match[1] === '-' ? -magnitude : magnitude;
}

/** A duration, in milliseconds. */
export const duration: FlagType<number> = {
  placeholder: 'TIME',
  allowed: 'a duration with a unit, such as 500ms, 5s or 1h30m',
  parse: (value) => {
    const ms = value.includes('d') ? null : parseDuration(value.replace(/^-/, ''));
    if (ms === null) return undefined;
    return value.startsWith('-') ? -ms : ms;
  },
};

export function oneOf<const T extends string>(...values: readonly T[]): FlagType<T> {
  return {
    placeholder: values.join('|'),
    allowed: `one of ${values.join(', ')}`,
    parse: (value) => values.find((one) => one === value),
  };
}

export const list: FlagType<readonly string[]> = { placeholder: 'LIST', allowed: 'a list', parse: splitList };

function splitList(value: string): string[] {
  const items = value.split(',').map((item) => item.trim());
  return [...new Set(items)].filter((item) => item !== '');
}

export const urls: FlagType<readonly string[]> = {
  placeholder: 'URLS',
  allowed: 'a comma-separated list of URLs with a port and no path, such as http://10.0.0.1:2379',
  parse: (value) => {
    const parsed = value === '' ? [] : value.split(',').map(parseUrl);
    // Sort the URLs as etcd does, so that both pick the same first URL.
    return parsed.every((url) => url !== undefined) ? [...new Set(parsed)].sort() : undefined;
  },
};

/** Validates a URL as etcd does, and lowercases its scheme. */
export function parseUrl(value: string): string | undefined {
  const url = value.trim().replace(/^[a-z]+:/i, (scheme) => scheme.toLowerCase());
  if (/^unixs?:./.test(url)) return url;
  const match = /^https?:\/\/(?:\[[\da-fA-F:.]+(?:%25[\w.-]+)?\]|[\w.-]*):(\d+)$/.exec(url);
  return match !== null && Number(match[1]) <= 65_535 ? url : undefined;
}

const GATES = [
  ...['AllAlpha', 'AllBeta', 'CompactHashCheck', 'FastLeaseKeepAlive', 'InitialCorruptCheck', 'LeaseCheckpoint'],
  ...['LeaseCheckpointPersist', 'PriorityRequest', 'SetMemberLocalAddr', 'StopGRPCServiceOnDefrag'],
  'TxnModeWriteWithSharedBuffer',
];

export const featureGates: FlagType<ReadonlyMap<string, boolean>> = {
  placeholder: 'LIST',
  allowed: `a comma-separated list of NAME=true or NAME=false, where NAME is one of ${GATES.join(', ')}`,
  parse: (value) => {
    const gates = new Map<string, boolean>();
    for (const gate of splitList(value)) {
      const [name = '', state = ''] = gate.split(/=(.*)/s).map((part) => part.trim());
      const isOn = bool.parse(state);
      if (!GATES.includes(name) || isOn === undefined) return undefined;
      gates.set(name, isOn);
    }
    return gates;
  },
};
