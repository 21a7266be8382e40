/** Asks a member which query parameters its routes accept, so that no list here can become outdated. */
import type { User } from '../dataset.ts';
import { operations } from './operations.ts';

/** Parameter names by operation name. */
export type QueryParameters = ReadonlyMap<string, readonly string[]>;

export async function discoverParameters(
  url: string,
  tokens: Readonly<Record<User, string>>,
): Promise<QueryParameters> {
  const found = new Map<string, readonly string[]>();
  for (const { name, user } of operations.filter(({ api }) => api === 'Http')) {
    const [method, route] = name.split(' ') as [string, string];
    // `PUT /v1/kv` requires a key before it looks at other parameters.
    const query = method === 'PUT' ? 'unknown&key=k' : 'unknown';
    const response = await fetch(`${url}${route.replaceAll(/:\w+/g, '1')}?${query}`, {
      method,
      headers: { authorization: `Bearer ${tokens[user]}` },
    });
    const accepted = /this call accepts (?!none)([\w, ]+)/.exec(await response.text())?.[1];
    if (accepted !== undefined) found.set(name, accepted.split(', '));
  }
  if (found.size === 0)
    throw new Error('no route listed its parameters: has the error in node/http-api/server/query.ts changed?');
  return found;
}
