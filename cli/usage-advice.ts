/** Names the next step after a mistake on the command line. */
import { commandAdvice, flagAdvice } from './etcdctl-equivalents.ts';

/** The names that lead to the command, and all other arguments. */
type Words = { readonly path: readonly string[]; readonly rest: readonly string[] };

/** Returns advice for a key that does not exist, if it looks like a prefix or a pattern. */
export function suggestPrefix(key: string): string | null {
  if (key.endsWith('*')) return "for all keys that start with it, omit the '*' and add --prefix";
  return key.endsWith('/') ? 'for all keys under it, add --prefix' : null;
}

/** Completes a usage error of commander. The advice replaces commander's guess at a similar spelling. */
export function addUsageAdvice(message: string, words: Words): string {
  const advice = findAdvice(message, words);
  return advice === undefined ? message : `${message.split('\n')[0]!.replace(/\.$/, '')}: ${advice}\n`;
}

function findAdvice(message: string, { path, rest }: Words): string | undefined {
  const [command] = path;
  // Members and the operator have flags of their own, which are not etcdctl's.
  if (command === 'node' || command === 'operator' || command === 'up') return undefined;
  const [, kind, word = ''] = /^error: unknown (command|option) '([^'=]*)/.exec(message) ?? [];
  if (kind === 'command')
    return commandAdvice.get(`${word} ${rest[rest.indexOf(word) + 1]}`) ?? commandAdvice.get([...path, word].join(' '));
  if (kind === 'option') {
    const flag = word.replace(/^-w(?:json|table|fields|simple)$/, '-w');
    const advice = flagAdvice.get(`${command} ${flag}`) ?? flagAdvice.get(flag);
    if (advice !== undefined || command !== 'put' || message.includes('Did you mean')) return advice;
    return 'if it is the key or the value, use quorate put [options] -- KEY VALUE';
  }
  if (!message.startsWith('error: too many arguments')) return undefined;
  if (command === 'put') return 'quote a value that contains spaces';
  if (command === 'watch' && rest.indexOf('--') > 0)
    return 'to run a command for each change, use quorate watch KEY | while read -r change; do COMMAND; done';
  const takesRange = command === 'get' || command === 'del' || command === 'watch';
  return takesRange ? 'for several keys, use --prefix; for a range, use etcdctl' : undefined;
}
