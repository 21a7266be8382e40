/** The record of every certificate that a directory's CAs have issued. Renewals and revocation lists derive from it. */
import * as z from 'zod';
import type { Revocation } from '../../operator/certificates/issue.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { type Holder, type Member, NAME } from './holders.ts';

export const CA_NAMES = ['peer', 'client'] as const;
export type CaName = (typeof CA_NAMES)[number];

export type Entry = {
  readonly holder: Holder;
  readonly ca: CaName;
  /** In hexadecimal. */
  readonly serial: string;
  readonly expires: string;
  /** The time of the revocation. */
  readonly revoked: string | null;
};

/** In the order of issue. */
export type Ledger = readonly Entry[];

const name = z.string().regex(NAME);
const schema: z.ZodType<Ledger> = z.array(
  z.object({
    holder: z.union([
      z.object({ kind: z.literal('member'), name, hosts: z.tuple([z.string()], z.string()), port: z.int() }),
      z.object({ kind: z.enum(['user', 'admin']), name }),
    ]),
    ca: z.enum(CA_NAMES),
    serial: z.hex().min(1),
    expires: z.iso.datetime(),
    revoked: z.iso.datetime().nullable(),
  }),
);

export function parseLedger(text: string, file: string): Ledger {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    throw new UserError(`${file} is damaged: restore it from a backup of the directory`);
  }
}

export function formatLedger(ledger: Ledger): string {
  return `[\n${ledger.map((entry) => `  ${JSON.stringify(entry)}`).join(',\n')}\n]\n`;
}

/** The newest entry of each name, in the order in which the names first appeared. */
export function newestEntries(ledger: Ledger): Entry[] {
  return [...new Map(ledger.map((entry) => [entry.holder.name, entry])).values()];
}

/** The holders that have not been revoked. */
export function activeHolders(ledger: Ledger): Holder[] {
  return newestEntries(ledger).flatMap(({ holder, revoked }) => (revoked === null ? [holder] : []));
}

export function activeMembers(ledger: Ledger): Member[] {
  return activeHolders(ledger).filter((holder) => holder.kind === 'member');
}

export function newestEntryOf(ledger: Ledger, holderName: string): Entry {
  const entry = ledger.findLast(({ holder }) => holder.name === holderName);
  if (entry !== undefined) return entry;
  const names = newestEntries(ledger).map(({ holder }) => holder.name);
  throw new UserError(`no certificate was issued to '${holderName}'; the names are ${names.join(', ')}`);
}

/** The holder of each certificate with this name, revoked or not, in the order of issue. */
export function holdersOf(ledger: Ledger, holderName: string): Holder[] {
  return ledger.map(({ holder }) => holder).filter((holder) => holder.name === holderName);
}

/**
 * Members and users share one namespace, because a member's certificate identifies the user with its name. That user's
 * roles outlast a revocation, so a name never moves between the two. Names are also directories, whose case a file
 * system may ignore.
 */
export function assertNameIsFree(ledger: Ledger, wanted: Holder): void {
  const active = activeHolders(ledger).find((holder) => holder.name.toLowerCase() === wanted.name.toLowerCase());
  const taken = active ?? holdersOf(ledger, wanted.name).at(-1);
  if (taken === undefined) return;
  if (taken.name !== wanted.name || (taken.kind === 'member') !== (wanted.kind === 'member'))
    throw new UserError(
      `${taken.name} is already the name of a ${taken.kind === 'member' ? 'member' : 'user'}: choose another name`,
    );
  if (active !== undefined && wanted.kind !== 'member')
    throw new UserError(
      `${taken.name} already has a certificate: use quorate cert renew for a new one, or first revoke it with quorate cert revoke`,
    );
}

export function withRevoked(ledger: Ledger, holderName: string, nowMs: number): Ledger {
  const revoked = new Date(nowMs).toISOString();
  return ledger.map((entry) =>
    entry.holder.name === holderName && entry.revoked === null ? { ...entry, revoked } : entry,
  );
}

/**
 * Serial numbers are random, so the old and the new CAs can all sign the same entries. Expired certificates stay listed,
 * so that a wrong clock on this machine cannot undo a revocation.
 */
export function revocationsOf(ledger: Ledger, caName: CaName): Revocation[] {
  return ledger.flatMap(({ ca, serial, revoked }) =>
    ca === caName && revoked !== null ? [{ serial, revokedAt: new Date(revoked) }] : [],
  );
}
