import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../operator/decide/decide.ts';
import { settledOf } from '../../operator/observe/testing/healthy.ts';
import type { Observed } from '../../operator/observe/types.ts';
import { statusOf } from '../../operator/status/status-of.ts';
import { viewOf } from '../../operator/view/cluster-view.ts';
import { loginBlocker, whyNotSteady } from './preconditions.ts';

function unrestIn(change: Partial<Observed>): string | null {
  const maintenance = { windows: [{ start: '0 2 * * 6', durationMinutes: 60 }] };
  const view = viewOf(settledOf({ maintenance }, {}, change));
  return whyNotSteady({ ...view.cluster, status: statusOf(view, decide(view), view.status) });
}

test('a drill can start while an upgrade waits for its maintenance window, but not while other work is pending', () => {
  assert.equal(unrestIn({}), null);
  assert.equal(unrestIn({ operatorImage: 'quorate:2' }), null);
  const templateHashes = { Voters: 'next', Readers: 'next' };
  assert.match(unrestIn({ operatorImage: 'quorate:2', templateHashes }) ?? '', /^not ready/);
});

test('a drill requires --user-secret if either the spec or the leader reports that authentication is enabled', () => {
  const [enabled, unset] = [settledOf({ authentication: 'Enabled' }, {}).cluster, settledOf({}, {}).cluster];
  assert.match(loginBlocker(enabled, undefined, undefined) ?? '', /--user-secret/);
  assert.match(loginBlocker(unset, true, undefined) ?? '', /--user-secret/);
  assert.equal(loginBlocker(enabled, true, 'root-login'), null);
  assert.equal(loginBlocker(unset, false, undefined), null);
  assert.equal(loginBlocker(unset, undefined, undefined), null);
});
