/** The CAs of one purpose, peers or clients, and the stages in which a new CA replaces the old ones. */
import { UserError } from '../../platform/text/user-error.ts';
import type { Ca } from './authority.ts';
import type { CaName } from './ledger.ts';

/** In order: trust the new CA too, issue all certificates from it, and stop trusting the old ones. */
export const STAGES = ['trust', 'issue', 'finish'] as const;
export type Stage = (typeof STAGES)[number];

export type Lineage = {
  readonly name: CaName;
  /** Every CA that the directory has had, newest first. Each keeps signing a list, so no revocation is ever dropped. */
  readonly owned: readonly Ca[];
  /** The CA certificates that members and clients get, in PEM. At least one is owned, and the first such CA issues. */
  readonly trusted: readonly string[];
};

export function issuerOf({ owned, trusted }: Lineage): Ca {
  return trusted.flatMap((pem) => owned.filter(({ certificatePem }) => certificatePem === pem))[0]!;
}

export function newestOf({ owned, trusted }: Lineage): string {
  return owned.find(({ certificatePem }) => trusted.includes(certificatePem))!.certificatePem;
}

/** Whether a trusted CA is from elsewhere, so that the ledger lacks its certificates. */
export function trustsExternalCa({ owned, trusted }: Lineage): boolean {
  return trusted.some((pem) => !owned.some(({ certificatePem }) => certificatePem === pem));
}

/** The last stage that has run. */
export function stageOf(lineage: Lineage): Stage {
  if (lineage.trusted.length === 1) return 'finish';
  return lineage.trusted[0] === newestOf(lineage) ? 'issue' : 'trust';
}

/** A stage can be repeated, which also completes an interrupted one, but not skipped. */
export function assertMayRun(stage: Stage, lineage: Lineage, root: string): void {
  const last = stageOf(lineage);
  const next = STAGES[(STAGES.indexOf(last) + 1) % STAGES.length];
  if (stage !== last && stage !== next)
    throw new UserError(
      `the next stage in ${root} is ${next}, not ${stage}: run quorate cert replace-ca ${root} ${next}`,
    );
}

export function withNewCa(lineage: Lineage, ca: Ca): Lineage {
  return { ...lineage, owned: [ca, ...lineage.owned], trusted: [...lineage.trusted, ca.certificatePem] };
}

/** Makes CAs from elsewhere the old ones, which the newest CA replaces. */
export function withExternalCas(lineage: Lineage, certificates: readonly string[]): Lineage {
  const added = certificates.filter((pem) => !lineage.trusted.includes(pem));
  return { ...lineage, trusted: [...added, ...lineage.trusted] };
}

export function withNewestIssuing(lineage: Lineage): Lineage {
  return { ...lineage, trusted: [...new Set([newestOf(lineage), ...lineage.trusted])] };
}

export function withOnlyNewest(lineage: Lineage): Lineage {
  return { ...lineage, trusted: [newestOf(lineage)] };
}
