/**
 * Adds an empty, marked member as a learner: one at a time, or two from one voter to three. Where another incarnation
 * holds the name, nobody is added: that one is replaced first.
 */
import {
  type ClusterView,
  type ConfiguredView,
  isEmpty,
  isMarkedEmpty,
  type Place,
  pendingVoters,
  placesOf,
} from './cluster-view.ts';
import { whySilent } from './pod-diagnosis.ts';
import { action, firstOf, note, type Outcome, type Rule, SOON_MS, skip } from './rule.ts';
import { isTooSmallToJoin, wantedSizeIn } from './volume-size.ts';

export const addMembers: Rule<ConfiguredView> = (view) => firstOf([addVoter(view), addReader(view)]);

function addVoter(view: ConfiguredView): Outcome {
  const [pending, most] = [pendingVoters(view).length, mostPending(view)];
  if (pending >= most || (pending > 0 && view.voters.length !== 1)) return skip;
  return addFirst(view, placesOf(view, 'Voters'));
}

/** A reader that is lost does not keep the next one from being added; one that is joining does. */
function addReader(view: ConfiguredView): Outcome {
  const isJoining = ({ member, status, isMember }: Place): boolean =>
    member !== null && isMember && status !== null && status.state !== 'Member';
  if (pendingVoters(view).length > 0 || placesOf(view, 'Readers').some(isJoining)) return skip;
  return addFirst(view, placesOf(view, 'Readers'));
}

function mostPending({ voters, target }: ClusterView): number {
  return voters.length === 1 && target.Voters >= 3 ? 2 : 1;
}

function addFirst(view: ConfiguredView, places: readonly Place[]): Outcome {
  const { configuration } = view;
  const newcomers = places.filter(({ isWanted, member }) => isWanted && member === null);
  const next = newcomers.find((place) => isMarkedEmpty(place) && !isTooSmallToJoin(view, place));
  if (next !== undefined && next.incarnation !== null) {
    const { name, peerAddress, incarnation } = next;
    return action(
      { kind: 'AddLearner', slot: name, peerAddress, incarnation, expectedConfigIndex: configuration.config_index },
      name,
      'it is empty and wanted',
    );
  }
  const late = newcomers.filter((place) => !isEmpty(place) || isTooSmallToJoin(view, place));
  return firstOf(late.map((place) => note(whyLate(view, place), SOON_MS)));
}

function whyLate(view: ClusterView, place: Place): string {
  const { name, volume, status } = place;
  if (volume?.isTerminating === true) return `volume ${volume.name} is being deleted before ${name} joins`;
  if (isEmpty(place)) return `${name} joins when its volume has grown to ${wantedSizeIn(view, place)}`;
  if (status !== null)
    return `${name} cannot join: it is ${status.state}${status.reason === undefined ? '' : ` (${status.reason})`}`;
  return whySilent(place);
}
