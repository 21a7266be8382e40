import { InvalidArgumentError, Option } from 'commander';

/** An option that selects items by their comma-separated names. Without `defaultNames`, the default is all items. */
export function selectionOption(
  flags: string,
  description: string,
  items: readonly { readonly name: string }[],
  defaultNames?: string,
): Option {
  const known = items.map(({ name }) => name);
  const select = (text: string): unknown[] => {
    const wanted = text.split(',');
    const unknown = wanted.find((name) => !known.includes(name));
    if (unknown === undefined) return items.filter(({ name }) => wanted.includes(name));
    throw new InvalidArgumentError(`Unknown name '${unknown}'. Choose from: ${known.join(', ')}.`);
  };
  return new Option(flags, `comma-separated ${description}: ${known.join(', ')}`)
    .argParser(select)
    .default(defaultNames === undefined ? items : select(defaultNames), defaultNames ?? 'all');
}
