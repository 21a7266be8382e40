import assert from 'node:assert/strict';
import test from 'node:test';
import type { ClientRequest } from '../../admission/client-request.ts';
import type { AuthState } from '../../store/commands/index.ts';
import { CallerIdentity } from './caller-identity.ts';
import { SimpleTokens } from './user-tokens.ts';

test('a certificate without a user is refused with its name, and a caller without credentials is asked for a token', () => {
  const identify = (name: string | null) => () => {
    const credentials = {
      token: () => undefined,
      certificateName: () => name,
      nowMs: () => 0,
      tokens: new SimpleTokens(),
    };
    new CallerIdentity(credentials, {} as ClientRequest).userIn({ users: [] } as unknown as AuthState, true);
  };
  assert.throws(identify('admin'), { code: 'unauthenticated', message: /no user has the certificate's name 'admin'/ });
  assert.throws(identify(null), { code: 'unauthenticated', message: /send a token/ });
});
