/** Protects members from a data format that they would misread. */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { NEWEST_FORMAT } from '../../formats/data-formats.ts';

/**
 * Thrown when the cluster uses a newer format than this build supports. The member must stop before it misreads data.
 */
export class FormatTooNew extends Error {
  constructor(format: number) {
    super(
      `the cluster uses data format ${format}, but this version supports formats up to ${NEWEST_FORMAT}: run ` +
        'the same version as the other members',
    );
    this.name = 'FormatTooNew';
  }
}

/** @throws FormatTooNew */
export function assertFormatEnabled(format: number): void {
  if (format > NEWEST_FORMAT) throw new FormatTooNew(format);
}

/**
 * @param common the highest format that all members support, or null until all have reported theirs
 * @throws RequestError `invalid_request`
 */
export function assertSupportedByAll(format: number, common: number | null): void {
  if (common !== null && common >= format) return;
  const cause =
    common === null
      ? 'a member has not connected to the leader: start or remove that member'
      : `a member supports only format ${common}: upgrade all members to this version first`;
  throw new RequestError('invalid_request', `this request requires data format ${format}, but ${cause}`);
}
