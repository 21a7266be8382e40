import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROXY_URL_ADVICE } from '../../../platform/runtime/proxy/variables.ts';
import { explainRequestError, explainStatus, formatFailure } from '../../../platform/runtime/source-failure.ts';
import { annotations } from '../../api/names.ts';
import { fetchContainer, urlDigest } from '../../api/restore.ts';
import { podView } from './pod-view.ts';

function readError(container: object, url?: string, urlInSpec = url): string | undefined {
  const metadata = { annotations: { [annotations.snapshot]: url && urlDigest(url) } };
  const status = { initContainerStatuses: [{ name: fetchContainer, ...container }] };
  return podView({ metadata, status } as never, 'NotKnown', urlInSpec).fetchError;
}

const failed = (message: string) => ({ terminated: { exitCode: 1, message } });

test('the error stays the same through a crash loop, and ends with a success', () => {
  const error = 'https://backups/2026-01-02 returned HTTP 403 Forbidden';
  const lastState = failed(`quorate: snapshot download interrupted: {"received_bytes":7}\nquorate: ${error}\n`);
  assert.equal(readError({ state: lastState }), error);
  assert.equal(readError({ state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState }), error);
  assert.equal(readError({ state: { running: {} }, lastState }), error);
  assert.equal(readError({ state: { terminated: { exitCode: 0 } }, lastState }), undefined);
  assert.equal(readError({ state: { running: {} } }), undefined);
});

test('addresses, byte counts and temporary names do not change the error', () => {
  const attempt = (digit: number) =>
    readError({ state: failed(`quorate: snapshot.unfinished-ab${digit}: 10.0.0.${digit}:443 sent ${digit}000 bytes`) });
  assert.equal(attempt(1), 'snapshot: ADDRESS sent N bytes');
  assert.equal(attempt(2), attempt(1));
});

test('credentials and query strings are removed', () => {
  for (const [url, shown] of [
    ['https://user:secret@backups/db?signature=secret', 'https://backups/db'],
    ['https://backups/db?user=a@b&signature=secret', 'https://backups/db'],
    ['https://user:my secret@backups/db', 'https://backups/db'],
    ['https://user:my/secret@backups/db', 'the URL'],
    ['https://user:1/secret@backups/db', 'the URL'],
  ] as const) {
    const state = failed(`quorate: cannot fetch ${url}: proxy http://user:secret@proxy/ failed`);
    assert.equal(readError({ state }, url), `cannot fetch ${shown}: proxy http://proxy/ failed`);
  }
});

test('a password that the URL parser takes for a port is removed, also from a shortened URL', () => {
  for (const source of ['https://user:123#x@backups/db', 'https://user:123?x@backups/db']) {
    for (const printed of [source, 'https://user:123/'])
      assert.equal(readError({ state: failed(`quorate: cannot fetch ${printed}`) }, source), 'cannot fetch the URL');
  }
});

test('a password that the URL parser takes for a host is removed from a DNS error', () => {
  const state = failed('quorate: getaddrinfo ENOTFOUND secret');
  assert.equal(readError({ state }, 'https://user:my@Secret#x@backups/db'), 'getaddrinfo ENOTFOUND ***');
});

test('advice survives the redaction, also for a user named quorate', () => {
  const state = failed(`quorate: ${PROXY_URL_ADVICE}`);
  assert.equal(readError({ state }, 'https://quorate:12/ab@backups/db'), PROXY_URL_ADVICE);
});

test('the cause and the advice of a current image are shown whole', () => {
  for (const failure of [explainStatus(403), explainRequestError(Object.assign(new Error(), { code: 'ENOTFOUND' }))]) {
    const error = `cannot fetch the snapshot: ${formatFailure(failure)}`;
    assert.equal(readError({ state: failed(`quorate: ${error}\n`) }, 'https://user:123#x@backups/db'), error);
  }
});

test('a truncated line and a progress line are not quoted', () => {
  for (const log of ['ature=secret returned HTTP 403', 'quorate: snapshot downloading: {"received_bytes":7}\n'])
    assert.equal(readError({ state: failed(log) }), 'container quorate-restore exits with code 1: check its log');
});

test('the log is not quoted once the spec has another URL', () => {
  const url = 'https://user:my secret@backups/db';
  const error = readError({ state: failed(`quorate: cannot fetch ${url}`) }, url, 'https://backups/other');
  assert.equal(error, 'container quorate-restore exits with code 1: check its log');
});
