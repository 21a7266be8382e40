import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeFailedRequest } from './variables.ts';

test("an error names the proxy's host, and never its credentials", () => {
  for (const prefix of ['http://', ' http://', 'http://me:secret@', 'me:secret@', 'https://me:12/s#e@cret@']) {
    const proxy = `${prefix}proxy.example:3128/`;
    assert.equal(
      describeFailedRequest(`no tunnel via ${proxy}`, proxy, 407),
      'no tunnel via proxy.example:3128: HTTP 407, through the proxy proxy.example:3128',
    );
  }
});
