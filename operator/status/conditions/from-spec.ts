/** Conditions that repeat what the spec says, for users and tools that read only conditions. */

import { wholeSentence } from '../../api/sentence.ts';
import { type Finder, no, yes } from '../../procedures/finding.ts';
import { findPauseWarning } from '../../procedures/rollout/paused-rollout.ts';

export const paused: Finder = ({ view }) => {
  if (!view.spec.paused) return no('Active', 'Reconciliation is active.');
  const message = 'Reconciliation is paused until spec.paused is false.';
  const warning = findPauseWarning(view);
  return yes('Paused', warning === null ? message : `${message} ${wholeSentence(warning)}`);
};

export const evenVoters: Finder = ({ cluster }) => {
  const { replicas } = cluster.spec;
  return replicas > 0 && replicas % 2 === 0
    ? yes(
        'EvenVoters',
        `${replicas} voters tolerate no more failures than ${replicas - 1}, and each write needs one more ` +
          'acknowledgment.',
      )
    : no('OddVoters', 'The number of voters is odd.');
};
