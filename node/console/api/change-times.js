/**
 * The times in a key's history. A change has its own time only together with its author. Any other time is that of the
 * leader's next clock sample, which can be later than the exact time of a following change.
 */

/** @typedef {import('../../../client/api/keys.ts').ApiKeyChange} Change */

export function hasExactTime(/** @type {Change} */ { time, user, lease_ended }) {
  return time !== undefined && (user !== undefined || lease_ended === true);
}

/**
 * Lowers an estimate to the time of the following change. The times are in UTC, so they sort as text.
 * @param {Change} change @param {Change | null} following @returns {Change}
 */
export function noLaterThan(change, following) {
  const [own, limit] = [change.time ?? change.before, following?.time ?? following?.before];
  if (hasExactTime(change) || own === undefined || limit === undefined || own <= limit) return change;
  return { ...change, [change.time === undefined ? 'before' : 'time']: limit };
}
