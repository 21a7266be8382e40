/** Tests the cluster tab of the web UI at /ui. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import type { Page } from 'playwright-core';
import { statusOverHttp } from '../../node/http-api/server/status-over-http.ts';
import { startTestApi, type TestApi } from '../../node/http-api/testing/start-test-api.ts';
import { WITH_LEARNER } from '../../node/http-api/testing/test-member.ts';
import type { RunningStatus } from '../../node/server/api/member-status.ts';
import { inBrowser, openPage } from './open-page.ts';

/** Starts three fake members, each with its own API and a status that the test controls. */
async function startThree(t: TestContext) {
  const apis: TestApi[] = [];
  for (let id = 1; id <= 3; id++) {
    apis.push(await startTestApi(t, { limits: { viewIntervalMs: 50 }, statusOf: statusOverHttp(() => null) }));
  }
  const members = [1, 2, 3].map((id) => ({
    id,
    name: `m${id}`,
    peerAddress: `127.0.0.1:${id}`,
    incarnation: String(id).repeat(32),
  }));
  const clientUrls = Object.fromEntries(apis.map(({ url }, at) => [at + 1, url]));
  const set = (id: number, status: Partial<RunningStatus>) => {
    const { member, url } = apis[id - 1]!;
    member.shownMembership = { ...WITH_LEARNER, members, voters: [1, 2, 3] };
    member.clientUrls = clientUrls;
    const own = { name: `m${id}`, incarnation: String(id).repeat(32), memberId: id, clientUrl: url };
    member.statusChange = { ...member.statusChange, ...own, ...status };
  };
  const log = { commit: 100, applied: 100, lastIndex: 100, firstIndex: 1 };
  set(1, { ...log, role: 'Leader', term: 3, leader: 1, peers: [peer(2, 100), peer(3, 98)] });
  set(2, { ...log, role: 'Follower', term: 3, leader: 1 });
  set(3, { ...log, role: 'Follower', term: 3, leader: 1, lastIndex: 98, commit: 97, applied: 96 });
  return { apis, set, url: apis[0]!.url };
}

const peer = (id: number, match: number) => ({
  id,
  match,
  state: 'Replicate' as const,
  next: match + 1,
  lastContactMs: 10,
  roundTripMs: 0.4,
});

const eventText = (page: Page, text: string) => page.locator('#event-list li', { hasText: text }).waitFor();

test('every member is drawn with its role, term and log', inBrowser, async (t) => {
  const { url } = await startThree(t);
  const page = await openPage(t, url, '#cluster');
  await page.locator('#ring .role-leader', { hasText: 'm1' }).waitFor();
  await page.locator('#ring .role-follower', { hasText: 'm3' }).waitFor();
  assert.equal(await page.locator('#ring .link.Replicate').count(), 2);
  assert.match((await page.locator('#ring .role-leader .term').textContent())!, /term 3/);
  assert.equal(await page.locator('[data-fact="leader"]').textContent(), 'm1');
  const third = page.locator('tr[data-member="m3"]');
  assert.deepEqual(
    await third
      .locator('td.number')
      .allTextContents()
      .then((texts) => texts.slice(0, 4)),
    ['3', '98', '97', '96'],
  );
  assert.equal(await third.locator('rect.entry-missing').count(), 2);
  assert.equal(await third.locator('rect.entry-appended').count(), 1);
  assert.equal(await third.locator('rect.entry-committed').count(), 1);
  assert.equal(await page.locator('#connection').textContent(), 'live');
});

test('an election is shown live, including the member that failed', inBrowser, async (t) => {
  const { apis, set, url } = await startThree(t);
  const page = await openPage(t, apis[1]!.url, '#cluster');
  await page.locator('#ring .role-leader', { hasText: 'm1' }).waitFor();
  await apis[0]!.server.close(0);
  await page.locator('#ring .role-unreachable', { hasText: 'm1' }).waitFor();
  await eventText(page, 'm1 is unreachable');
  set(2, { role: 'Candidate', term: 4, leader: 0 });
  apis[1]!.member.emit({ kind: 'ElectionStarted', term: 4, reason: 'the leader is silent' });
  await page.locator('#ring .role-candidate', { hasText: 'm2' }).waitFor();
  await eventText(page, 'm2 started an election for term 4: the leader is silent');
  set(2, { role: 'Leader', term: 4, leader: 2, peers: [peer(3, 98)] });
  set(3, { term: 4, leader: 2 });
  await page.locator('#ring .role-leader', { hasText: 'm2' }).waitFor();
  await eventText(page, 'm2 is the leader in term 4');
  assert.notEqual(url, apis[1]!.url);
});

test('events from before the page was opened are shown exactly once', inBrowser, async (t) => {
  const { apis, set, url } = await startThree(t);
  const { member } = apis[0]!;
  member.emit({ kind: 'ElectionStarted', term: 3, reason: 'the leader is silent' });
  member.emit({ kind: 'RoleChanged', role: 'Leader', term: 3, leader: 1 });
  await apis[2]!.server.close(0);
  const lastContactMs = 3_600_000;
  set(1, { peers: [peer(2, 100), { ...peer(3, 98), lastContactMs }] });
  const page = await openPage(t, url, '#cluster');
  await eventText(page, 'm3 is unreachable');
  const reported = page.locator('#event-list li span');
  const before = ['m1 is the leader in term 3', 'm1 started an election for term 3: the leader is silent'];
  assert.deepEqual((await reported.allTextContents()).slice(0, 2), before);
  const lostMs = Date.parse((await page.locator('#event-list li time').last().getAttribute('datetime'))!);
  assert.ok(Date.now() - lostMs >= lastContactMs);
  // A new connection begins with the same events.
  apis[0]!.api.endStreams();
  await page.locator('#connection:not(.live)').waitFor();
  await page.locator('#connection.live').waitFor();
  // A slow browser may also report that m1 was briefly unreachable, so only these events are counted.
  for (const hasText of [...before, 'm3 is unreachable'])
    assert.equal(await reported.filter({ hasText }).count(), 1, hasText);
});

test('the log display advances as entries are committed', inBrowser, async (t) => {
  const { set, url } = await startThree(t);
  const page = await openPage(t, url, '#cluster');
  const first = page.locator('tr[data-member="m1"]');
  await first.locator('td.last', { hasText: /^100$/ }).waitFor();
  set(1, { commit: 1234, applied: 1234, lastIndex: 1234, peers: [peer(2, 1234), peer(3, 98)] });
  await first.locator('td.last', { hasText: /^1,234$/ }).waitFor();
  await page.locator('tr[data-member="m3"]', { hasText: 'entries behind' }).waitFor();
});

test('a member that has not started or has stopped is shown as such', inBrowser, async (t) => {
  const { apis, url } = await startThree(t);
  apis[2]!.member.parked = { name: 'm3', reason: 'NoData', message: 'waits to be told' };
  const page = await openPage(t, url, '#cluster');
  await page.locator('#ring .role-parked', { hasText: 'm3' }).waitFor();
  await page.locator('tr[data-member="m3"]', { hasText: 'NoData: waits to be told' }).waitFor();
  await apis[0]!.server.close(0);
  await page.locator('#connection:not(.live)', { hasText: 'lost the connection' }).waitFor();
});

test('a hanging member is not shown as live, and no member is shown as healthy', inBrowser, async (t) => {
  const { apis, url } = await startThree(t);
  const page = await openPage(t, url, '#cluster');
  await page.locator('#ring .role-follower', { hasText: 'm3' }).waitFor();
  await page.locator('#connection.live').waitFor();
  const { member } = apis[0]!;
  // The connection stays open, as that of a frozen process does.
  member.status = () => new Promise(() => undefined);
  await page.locator('#connection:not(.live)', { hasText: 'is not responding' }).waitFor();
  await page.locator('#ring .role-unknown').nth(2).waitFor();
  assert.equal(await page.locator('[data-fact="leader"]').textContent(), '–');
  assert.equal(await page.locator('.strip').first().isVisible(), false);
});

test('the theme follows the system until the user chooses one, which is remembered', inBrowser, async (t) => {
  const { url } = await startThree(t);
  const page = await openPage(t, url, '#cluster', { colorScheme: 'dark' });
  const background = () => page.evaluate('getComputedStyle(document.body).backgroundColor');
  const dark = await background();
  await page.click('#theme');
  assert.equal(await background(), dark);
  await page.click('#theme');
  assert.notEqual(await background(), dark);
  await page.reload();
  assert.equal(await page.locator('#theme').textContent(), 'theme: light');
  assert.notEqual(await background(), dark);
});

test('the page reconnects after a response that is not a stream', inBrowser, async (t) => {
  let refusals = 2;
  const { url } = await startTestApi(t, {
    before: (api) => ({
      ...api,
      listener: (request, response) => {
        if (request.url !== '/v1/events' || refusals === 0) return api.listener(request, response);
        refusals -= 1;
        response.writeHead(503).end();
      },
    }),
  });
  const page = await openPage(t, url, '#cluster');
  await page.locator('#connection.live').waitFor();
  assert.equal(refusals, 0);
});

test("a browser's EventSource resumes without gaps or duplicates", inBrowser, async (t) => {
  const { apis, url } = await startThree(t);
  const { put, member } = apis[0]!;
  const page = await openPage(t, url, '#cluster');
  await page.evaluate(`new Promise((resolve) => {
    window.seen = [];
    const source = new EventSource('v1/watch?prefix=');
    let wake = () => {};
    window.until = (count) => new Promise((resolve) => {
      wake = () => { if (window.seen.length >= count) resolve(); };
      wake();
    });
    source.addEventListener('events', ({ data }) => {
      window.seen.push(JSON.parse(data).revision);
      wake();
    });
    source.addEventListener('progress', resolve, { once: true });
  })`);
  for (let round = 0; round < 2; round++) {
    for (let at = 0; at < 5; at++) await put('/v1/kv/a', String(at));
    member.store.close();
    for (let at = 0; at < 5; at++) await put('/v1/kv/a', String(at));
    // These writes happen while the browser is disconnected. It waits a second before it reconnects.
    await page.evaluate(`window.until(${10 * (round + 1)})`);
  }
  assert.deepEqual(
    await page.evaluate('window.seen'),
    Array.from({ length: 20 }, (_, at) => at + 2),
  );
});

test('the page links to the other members on the load tab, and when its member is down', inBrowser, async (t) => {
  const { apis, url } = await startThree(t);
  const page = await openPage(t, url);
  await page.locator('#connection.live').waitFor();
  await page.click('#load-tab');
  await page.getByRole('heading', { name: 'Load of m1' }).waitFor();
  assert.equal(await page.getByRole('link', { name: 'm2' }).getAttribute('href'), `${apis[1]!.url}/ui#load`);
  await page.click('#keys-tab');
  await page.locator('#other-consoles').waitFor({ state: 'hidden' });
  await apis[0]!.server.close(0);
  const links = page.locator('#other-consoles a');
  await links.first().waitFor();
  assert.deepEqual(await links.allTextContents(), ['m2', 'm3']);
  await page.click('#cluster-tab');
  await links.first().click();
  await page.waitForURL(`${apis[1]!.url}/ui#cluster`);
  await page.locator('#ring .role-unreachable', { hasText: 'm1' }).waitFor();
});

test("the events name the new leader after the page's own member has restarted", inBrowser, async (t) => {
  const frame = (own: object, other?: object) => {
    const members = [own, other].map((status, at) => ({ id: at + 1, name: `m${at + 1}`, is_self: at === 0, status }));
    return `event: cluster\ndata: ${JSON.stringify({ time_ms: Date.now(), members })}\n\n`;
  };
  const frames = [
    frame({ role: 'Leader', term: 3, leader: 1 }, { role: 'Follower', term: 3, leader: 1 }),
    // A member that has just started knows neither a leader nor the others' statuses.
    frame({ role: 'Follower', term: 3, leader: 0 }),
    frame({ role: 'Follower', term: 4, leader: 2 }, { role: 'Leader', term: 4, leader: 2 }),
  ];
  const page = await openPage(t, (await startTestApi(t)).url, '#cluster');
  await page.locator('#connection.live').waitFor();
  await page.route('**/v1/events', (route) =>
    frames.length > 0 ? route.fulfill({ body: frames.splice(0).join('') }) : route.abort(),
  );
  await page.reload();
  await eventText(page, 'no leader is known');
  assert.equal(await page.locator('#event-list span').first().textContent(), 'm2 is the leader in term 4');
});

test('an election during a lost connection has its own time, or an upper bound', inBrowser, async (t) => {
  const frame = (name: string, data: object) => `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;
  const viewAt = (time_ms: number, term: number) =>
    frame('cluster', {
      time_ms,
      members: [{ id: 1, name: 'm1', is_self: true, status: { role: 'Leader', term, leader: 1 } }],
    });
  const election = frame('member', { time_ms: 20_000, kind: 'RoleChanged', role: 'Leader', term: 4, leader: 1 });
  const streams = [viewAt(0, 3), election + viewAt(60_000, 4), election + viewAt(120_000, 5)];
  const page = await openPage(t, (await startTestApi(t)).url, '#cluster', { timezoneId: 'UTC' });
  await page.locator('#connection.live').waitFor();
  await page.route('**/v1/events', (route) => route.fulfill({ body: streams.shift() ?? '' }));
  await page.reload();
  await eventText(page, 'term 5');
  assert.deepEqual(await page.locator('#event-list li').allTextContents(), [
    'before 01/01/1970, 00:02:00m1 is the leader in term 5',
    '01/01/1970, 00:00:20m1 is the leader in term 4',
  ]);
});

test('events read as sentences', inBrowser, async (t) => {
  const { apis, url } = await startThree(t);
  apis[0]!.member.emit({ kind: 'StateChanged', state: 'Member', reason: null });
  apis[0]!.member.emit({ kind: 'ElectionStarted', term: 3, reason: 'Timeout' });
  apis[2]!.member.parked = { name: 'm3', reason: 'Damaged', message: 'bad checksum' };
  const page = await openPage(t, url, '#cluster');
  await eventText(page, 'm1 is running as a member of the cluster');
  await eventText(page, 'm1 started an election for term 3 because it heard from no leader');
  await eventText(page, 'm3 is parked because its data is damaged');
});
