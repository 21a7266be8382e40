/** Recognizes that Node.js itself could not start, typically because of an agent that a webhook has injected. */
import { stableMessage } from '../../api/stable-message.ts';
import { says } from './message-patterns.ts';

/** Returns the error without its stack trace; null for any other exit. */
export function findRuntimeError(terminationMessage: string): string | null {
  if (says(terminationMessage, 'PreloadFailed') || says(terminationMessage, 'ForeignModuleFailed')) {
    const [error = 'see the log'] = /^\w*Error\b.*/m.exec(terminationMessage) ?? [];
    return `a preloaded module fails: ${stableMessage(error)}`;
  }
  if (says(terminationMessage, 'OpenSslLacksProvider'))
    return 'OpenSSL has no random number generator, as with --enable-fips but no FIPS provider';
  if (!says(terminationMessage, 'NodeOptionsRejected') && !says(terminationMessage, 'OpenSslMisconfigured'))
    return null;
  const lines = terminationMessage.trim().replace(/^\S*node: /gm, '');
  return stableMessage(lines.replaceAll('\n', ' '));
}
