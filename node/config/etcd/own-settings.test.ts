import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settingVariables } from '../settings.ts';
import { baseConfig, ownVariables } from './own-settings.ts';

test('quorate etcd either accepts or deliberately excludes each setting', () => {
  for (const variable of settingVariables) {
    if (ownVariables.includes(variable) || variable === 'QUORATE_DATA_DIR') continue;
    const message = new RegExp(`^${variable} cannot be combined`);
    assert.throws(() => baseConfig({ [variable]: '1' }), { message }, `add ${variable} to a list in own-settings.ts`);
  }
});

test("a refusal names etcd's flag only if there is one", () => {
  assert.throws(() => baseConfig({ QUORATE_CLIENT_TLS_CA: 'ca', QUORATE_REQUIRE_AUTH: 'true' }), {
    message:
      /^QUORATE_CLIENT_TLS_CA .*: use --trusted-ca-file instead\nQUORATE_REQUIRE_AUTH .*: unset it, or run quorate node$/,
  });
});
