/** `quorate import --prune`: makes a prefix equal to a file. */
import type { Client } from '../../client/client.ts';
import { UserError } from '../../platform/text/user-error.ts';
import type { Pair } from '../key-sync/changes.ts';
import { isExcluded, readRevision, type Scope } from '../key-sync/scope.ts';
import type { Source } from '../key-sync/sync-keys.ts';
import type { SyncOptions } from '../key-sync/sync-options.ts';
import { printWarning } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { batchesOf, readExisting } from './batches.ts';
import type { Entry } from './entry.ts';
import { matches, type Policy } from './outcome.ts';
import type { Survey } from './survey.ts';

export type PruneInput = {
  readonly name: string;
  /** Reads the entries from the start, including the excluded ones. */
  readonly read: () => AsyncIterable<Entry>;
  readonly survey: Survey;
};

type Options = Policy & Pick<SyncOptions, 'exclude' | 'yes'> & { readonly toPrefix?: string };

const MAX_SHOWN_KEYS = 5;

/** What a prune keeps in memory: the keys of the file, but not its values. */
export type PrunePlan = {
  readonly scope: Scope;
  /** The position of each key's last entry, which wins. */
  readonly lastEntries: ReadonlyMap<string, number>;
};

/** @throws UserError unless the file describes the whole of a prefix */
export async function planPrune({ name, read, survey }: PruneInput, options: Options): Promise<PrunePlan> {
  const refusal = (why: string) => new UserError(`cannot prune with ${name}, because ${why}`);
  if (survey.total === 0) throw refusal('it has no keys: to delete all keys of a prefix, use quorate del --prefix');
  if (survey.isPartial) throw refusal('it is a partial listing: list the keys without --limit');
  const lastEntries = new Map<string, number>();
  let prefix: Buffer | null = null;
  let position = 0;
  for await (const entry of read()) {
    if (survey.looksKeysOnly(entry)) throw refusal('the listing has no values: list the keys without --keys-only');
    if (entry.mayBePartial) throw refusal('quorate get may have listed only some of the keys: use quorate export');
    // An export says nothing about the keys outside its own prefix, even if --to-prefix covers them.
    const own = entry.exportPrefix ?? Buffer.from(options.toPrefix ?? '');
    if (own.length === 0) throw new UserError('--prune needs a prefix that is not empty: specify --to-prefix', 2);
    if (prefix !== null && !prefix.equals(own)) throw refusal('it has several prefixes: import each export separately');
    prefix = own;
    lastEntries.set(entry.key.toString('latin1'), position++);
  }
  const { toPrefix = '' } = options;
  if (prefix!.equals(Buffer.from(toPrefix)) && /[\p{L}\p{N}]$/u.test(toPrefix))
    throw new UserError(
      `--to-prefix ${printable(toPrefix)} would also prune keys such as '${printable(`${toPrefix}2/a`)}': end it with a separator, such as /`,
      2,
    );
  return { scope: { key: prefix!, isPrefix: true, excluded: options.exclude ?? [] }, lastEntries };
}

/** @throws UserError if nobody would confirm that the file replaces all keys */
export async function fileSource(
  client: Client,
  input: PruneInput,
  plan: PrunePlan,
  options: Options,
): Promise<Source> {
  const revision = await readRevision(client, plan.scope);
  if (await replacesAllKeys(client, revision, plan)) {
    const problem = describeReplacement(input.name, plan);
    if (options.yes) throw new UserError(`${problem}: check the file, and confirm at the prompt, without --yes`);
    printWarning(`${problem}: check the file; --yes does not apply it`);
  }
  return {
    target: `make '${printable(plan.scope.key)}' equal to ${input.name}`,
    pairs: () => pairsAt(client, revision, input, plan, options),
    deletesLeasedKeys: false,
    verbs: { Create: 'create', Update: 'overwrite' },
    hints: [],
  };
}

/** A downloaded error page, such as `404: Not Found`, is a valid file that has none of the existing keys. */
async function replacesAllKeys(client: Client, revision: number, { scope, lastEntries }: PrunePlan): Promise<boolean> {
  let deletesKey = false;
  for await (const { keyBytes, lease } of client.range({ prefix: scope.key, revision, keysOnly: true })) {
    if (lease !== null || isExcluded(scope.excluded, keyBytes)) continue;
    if (lastEntries.has(Buffer.from(keyBytes).toString('latin1'))) return false;
    deletesKey = true;
  }
  return deletesKey;
}

function describeReplacement(name: string, { scope, lastEntries }: PrunePlan): string {
  const shown = lastEntries.keys().take(MAX_SHOWN_KEYS).toArray();
  const keys = shown.map((key) => `'${printable(Buffer.from(key, 'latin1'))}'`).join(', ');
  const others = lastEntries.size > shown.length ? ` and ${lastEntries.size - shown.length} more` : '';
  return `${name} keeps none of the keys under '${printable(scope.key)}', and has only ${keys}${others}`;
}

async function* pairsAt(
  client: Client,
  revision: number,
  { read }: PruneInput,
  { scope, lastEntries }: PrunePlan,
  { includeLeased }: Policy,
): AsyncGenerator<Pair> {
  const winning = async function* (): AsyncGenerator<Entry> {
    let position = 0;
    for await (const entry of read()) {
      const isLast = lastEntries.get(entry.key.toString('latin1')) === position++;
      if (isLast && (includeLeased || !entry.isLeased) && !isExcluded(scope.excluded, entry.key)) yield entry;
    }
  };
  for await (const batch of batchesOf(winning())) {
    const existing = await readExisting(client, batch, revision);
    for (const [index, entry] of batch.entries()) {
      const { key, value } = entry;
      const present = existing[index] ?? null;
      if (present === null || !matches(entry, present))
        yield { key, wanted: { keyBytes: key, valueBytes: value, lease: null }, present };
    }
  }
  for await (const present of client.range({ prefix: scope.key, revision })) {
    const key = Buffer.from(present.keyBytes);
    if (!lastEntries.has(key.toString('latin1'))) yield { key, wanted: null, present };
  }
}
