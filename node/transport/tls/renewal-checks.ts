/**
 * Decides whether a member may replace its certificate. Established connections hide a wrong certificate until they
 * break, which can happen to all members at once. The other side may trust other CAs or dial other names, so a check
 * counts only if the certificate in use passes it.
 */
import { type AllowedNames, allowedNamesProblem, dialedHostProblem } from './certificate-names.ts';
import type { LoadedFiles } from './pem-files.ts';
import { DOTTED_USAGE_IDS, type Usage } from './x509/verify-chain.ts';

/** What the other side is expected to demand of a member's certificate. */
export type Expectations = {
  readonly usages: readonly Usage[];
  /** Whether the other side probably trusts the same CAs as this member. */
  readonly sharesCas: boolean;
  /** The host that the member advertises. */
  readonly host: string | null;
  readonly allowed: AllowedNames | null;
};

type Candidate = Pick<LoadedFiles, 'chain' | 'cas'>;

/** Returns why the certificate fails, or null. */
export type Check = (candidate: Candidate) => string | null;

const ANY_USAGE = '2.5.29.37.0';

/** Why the member must keep the certificate in use, or null if it may switch. */
export function renewalProblem(
  { inUse, renewed }: { readonly inUse: Candidate; readonly renewed: Candidate },
  { usages, sharesCas, host, allowed }: Expectations,
  revocationProblem: Check,
  nowMs: number,
): string | null {
  const validity: Check = (candidate) => datesProblem(candidate, nowMs) ?? revocationProblem(candidate);
  // Nobody accepts the certificate in use, so any other is at least as good.
  if (validity(inUse) !== null) return null;
  const checks: Check[] = [
    validity,
    ...usages.flatMap((usage): Check[] => [
      (candidate) => usageProblem(candidate, usage),
      ({ chain, cas }) => (sharesCas ? cas().chainProblem(chain, usage, nowMs) : null),
    ]),
    ({ chain }) => (host === null ? null : dialedHostProblem(chain[0]!, host)),
    ({ chain }) => (allowed === null ? null : allowedNamesProblem(chain[0]!, allowed)),
  ];
  for (const check of checks) {
    const problem = check(renewed);
    if (problem !== null && check(inUse) === null) return problem;
  }
  return null;
}

function datesProblem({ chain }: Candidate, nowMs: number): string | null {
  const { validFromDate, validToDate } = chain[0]!;
  if (nowMs < validFromDate.getTime()) return `the certificate is not valid until ${validFromDate.toISOString()}`;
  return nowMs > validToDate.getTime() ? `the certificate expired at ${validToDate.toISOString()}` : null;
}

function usageProblem({ chain }: Candidate, usage: Usage): string | null {
  // Node's `keyUsage` is the extended key usage.
  const hasUsage = chain[0]!.keyUsage?.some((id) => id === DOTTED_USAGE_IDS[usage] || id === ANY_USAGE) ?? true;
  return hasUsage ? null : `the certificate lacks ${usage} in its extendedKeyUsage`;
}
