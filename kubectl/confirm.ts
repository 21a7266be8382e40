import { isConsentTyped } from '../cli/consent.ts';
import { UserError } from '../platform/text/user-error.ts';

/** @throws UserError unless the user agrees */
export async function confirm(question: string): Promise<void> {
  if (!process.stdin.isTTY)
    throw new UserError('nothing was changed: no terminal is available for confirmation, so pass --yes');
  if (!(await isConsentTyped(question))) throw new UserError('nothing was changed');
}
