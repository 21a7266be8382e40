/** Available: whether a quorum of voters is serving. */

import { listed, verb, wholeSentence } from '../../api/sentence.ts';
import { type Finder, type Finding, no, unknown, yes } from '../../procedures/finding.ts';
import { hibernating, resuming } from '../../procedures/hibernation/status.ts';
import { restoringInPlace } from '../../procedures/restore/status.ts';
import { quorumOf } from '../../view/cluster-view.ts';
import { isReadyButUnreachable, presumeVoters } from '../../view/connectivity.ts';
import { problemsOf } from '../../view/pod-diagnosis.ts';

export const available: Finder = (facts) => restoringInPlace(facts) ?? hibernating(facts) ?? serving(facts);

const serving: Finder = (facts) => {
  const { view, observed, voters, previous, members } = facts;
  if (observed.configuration !== null) {
    if (observed.comparison.kind === 'Differs') {
      return yes(
        'ReadsOnly',
        'A quorum of voters serves reads, but writes are rejected. See the DataConsistent condition.',
      );
    }
    return yes('QuorumServes', 'A quorum of voters serves reads and writes.');
  }
  // After a loss of the status, or a hibernation, the operator may never have reached these voters.
  const presumed = presumeVoters(view);
  const unreachable = presumed.filter(isReadyButUnreachable).map(({ name }) => name);
  if (unreachable.length >= quorumOf(presumed.length)) return noResponse(unreachable);
  const starting = resuming(facts);
  if (starting !== null) return starting;
  if (previous.hasFormed !== true) return no('NotFormed', 'The cluster is not bootstrapped yet.');
  const { names, ready, quorum } = voters;
  if (names.length > 0 && ready.length >= quorum) return noResponse(ready);
  const unavailable = names.filter((name) => members.some((member) => member.name === name && !member.ready));
  const who =
    unavailable.length === 0 ? 'too few respond' : `${listed(unavailable)} ${verb(unavailable, 'is', 'are')} not ready`;
  const [problem] = problemsOf(view, unavailable);
  const why = problem === undefined ? '' : ` ${wholeSentence(problem)}`;
  return no('NoQuorum', `Quorum requires ${quorum} of ${names.length} voters, but ${who}.${why}`);
};

function noResponse(names: readonly string[]): Finding {
  return unknown('NoAnswer', `${listed(names)} ${verb(names, 'is', 'are')} ready but did not respond to the operator.`);
}
