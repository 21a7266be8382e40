/**
 * Protects members from data that they would misread: a newer data format, and entries that older members do not
 * support.
 */

import { NEWEST_FORMAT } from '../formats/data-formats.ts';
import { RequestError } from '../runtime/request-error.ts';
import { firstFormatOf } from '../store/commands.ts';
import { REFUSAL_PHRASES } from '../store/replication/refusal-phrases.ts';
import type { Command } from '../store/types.ts';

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
 * Rejects a command that members of an earlier release may not support, because they would exit when they reach its
 * entry.
 *
 * @param format the cluster format
 * @throws RequestError `invalid_request`, which says that all members must be upgraded first
 */
export function assertFormatSupports(command: Command, format: number): void {
  const since = firstFormatOf(command);
  if (format < since) throw formatTooOld(format, since);
}

/** @param format the highest format that all members are known to support */
export function formatTooOld(format: number, since: number): RequestError {
  return new RequestError(
    'invalid_request',
    `this request requires data ${REFUSAL_PHRASES.FormatTooOld} ${since}, but the cluster uses format ${format}: ` +
      'upgrade all members to this version first',
  );
}
