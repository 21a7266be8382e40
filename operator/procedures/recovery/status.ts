import { listed } from '../../api/sentence.ts';
import type { Facts } from '../facts.ts';
import { type Finding, no, yes } from '../finding.ts';

export function recovering({ recovery }: Facts): Finding | null {
  if (recovery === undefined) return null;
  return recovery.step === 'Offered'
    ? no('QuorumLost', 'Quorum is lost. See the Degraded condition.')
    : no('Recovering', 'The cluster is being recovered from a surviving member.');
}

export function recoveryNeeded({ recovery }: Facts): Finding | null {
  return recovery === undefined ? null : yes('QuorumLost', describeRecovery(recovery));
}

function describeRecovery({ step, survivors, survivor, nonce }: NonNullable<Facts['recovery']>): string {
  if (step === 'Withdrawing')
    return 'The recovery is canceled; the members that were stopped for it are starting again.';
  if (step !== 'Offered') return `Quorum was lost; the cluster is being recovered from ${survivor ?? 'a survivor'}.`;
  return (
    `Quorum is lost; ${survivors.length === 0 ? 'no member' : listed(survivors)} survived. To recover from ` +
    `the surviving data, set spec.quorumRecovery.acknowledge to ${nonce}.`
  );
}
