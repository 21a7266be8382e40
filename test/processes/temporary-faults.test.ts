/** Makes each outside dependency of a member slow, then failing, then healthy. No component may need a restart. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { type AddressInfo, type LookupFunction, Server } from 'node:net';
import { join } from 'node:path';
import test, { type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { openLog } from '../../node/data-directory/log/open-log.ts';
import { systemDisk } from '../../node/data-directory/system-disk.ts';
import { startHttpServer } from '../../node/http-api/server/http-server.ts';
import { EntryKind } from '../../node/raft/types.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { startMember } from '../../node/transport/testing/members.ts';
import { ReloadingTls } from '../../node/transport/tls/tls.ts';
import { logOutputs } from '../../platform/process/log-output.ts';
import { createLogger } from '../../platform/process/logging.ts';
import { installDnsFallback } from '../../platform/runtime/dns-fallback.ts';
import { ManualClock } from '../harness/manual-clock.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';

const PHASES = ['slow', 'failing', 'healthy'] as const;

/** Each function enters its phase, and asserts what must work in it. */
type Phases = Record<(typeof PHASES)[number], () => Promise<unknown>>;

const DEPENDENCIES: Record<string, (t: TestContext) => Promise<Phases>> = {
  DNS: setUpDns,
  'the log output': setUpLogOutput,
  'certificate files': setUpCertificates,
  'file descriptors': setUpDescriptors,
};

for (const [name, setUp] of Object.entries(DEPENDENCIES)) {
  test(`a member outlasts a fault of ${name}`, async (t) => {
    try {
      const phases = await setUp(t);
      syncBuiltinESMExports();
      for (const phase of PHASES) await phases[phase]();
    } finally {
      t.mock.restoreAll();
      syncBuiltinESMExports();
    }
  });
}

async function setUpDns(t: TestContext): Promise<Phases> {
  const clock = new ManualClock();
  // The peer dials back to a dead end, because its connection would reveal its address.
  const deadEnd = new Server((socket) => socket.destroy()).listen(0, '127.0.0.1');
  t.after(() => deadEnd.close());
  await once(deadEnd, 'listening');
  const peerAddress = `127.0.0.1:${(deadEnd.address() as AddressInfo).port}`;
  const other = await startMember(t, 2);
  const member = await startMember(t, 1, { hello: { peerAddress }, options: { clock } });
  other.network.setPeers([{ ...member.peer(), address: peerAddress }, other.peer()], 2);
  let resolver: { delayMs: number; code?: string };
  const lookup: LookupFunction = (_host, _options, callback) => {
    const { delayMs, code } = resolver;
    clock.after(delayMs, () => callback(code ? systemError(code) : null, [{ address: '127.0.0.1', family: 4 }]));
  };
  t.mock.method(dns, 'lookup', lookup);
  installDnsFallback(clock);
  const peer = { ...other.peer(), address: other.peer().address.replace('127.0.0.1', 'localhost') };
  const hasLogged = (reason: RegExp) => member.logged.some(({ fields }) => reason.test(String(fields['reason'])));
  const advanceUntil = (isDone: () => boolean) =>
    until(String(isDone), () => {
      clock.advance(100);
      return isDone();
    });
  const redial = (state: typeof resolver, isDone = () => member.isConnectedTo(2)) => {
    resolver = state;
    member.network.setPeers([member.peer()], 1);
    member.network.setPeers([member.peer(), peer], 2);
    assert.ok(!member.isConnectedTo(2));
    return advanceUntil(isDone);
  };
  return {
    slow: async () => {
      await redial({ delayMs: 5000 });
      assert.ok(hasLogged(/DNS/));
      await redial({ delayMs: 5000 });
    },
    failing: async () => {
      clock.advance(5000);
      await setImmediate();
      await redial({ delayMs: 0, code: 'EAI_AGAIN' });
      await redial({ delayMs: 0, code: 'ENOTFOUND' }, () => hasLogged(/ENOTFOUND/));
    },
    healthy: () => {
      resolver = { delayMs: 0 };
      return advanceUntil(() => member.isConnectedTo(2));
    },
  };
}

async function setUpLogOutput(t: TestContext): Promise<Phases> {
  const descriptor = fs.openSync(join(createTestDirectory(t), 'log'), 'a');
  t.after(() => fs.closeSync(descriptor));
  let [text, code, freeBytes, failures] = ['', 'EAGAIN', 0, 0];
  t.mock.method(fs, 'write', (_: number, bytes: Buffer, done: (error: Error | null, written: number) => void) => {
    const taken = bytes.subarray(0, freeBytes);
    text += taken;
    freeBytes -= taken.length;
    if (taken.length === 0) failures += 1;
    queueMicrotask(() => done(taken.length === 0 ? systemError(code) : null, taken.length));
  });
  const { log } = createLogger({ level: 'info', member: 'm1', destination: logOutputs([descriptor]) });
  return {
    slow: async () => {
      log('info', 'delayed', {});
      await until(() => failures > 1);
      freeBytes = 1 << 20;
      await until(() => text.includes('delayed'));
    },
    failing: async () => {
      [code, freeBytes, failures] = ['ENOSPC', 5, 0];
      for (const count of [1, 2, 3]) {
        log('info', 'lost', {});
        await until(() => failures === count);
      }
    },
    healthy: async () => {
      freeBytes = 1 << 20;
      log('info', 'resumed', {});
      await until(() => text.includes('log_lines_dropped'));
      const [, torn, resumed, report, ...rest] = text.split('\n');
      const { count, reason } = JSON.parse(report!);
      assert.deepEqual(
        [torn, JSON.parse(resumed!).event, count, reason, rest],
        ['{"lev', 'resumed', 3, 'ENOSPC', ['']],
      );
    },
  };
}

async function setUpCertificates(t: TestContext): Promise<Phases> {
  const [ca, files, renewed] = [await makeCa('ca'), makeTlsPaths(t), makeTlsPaths(t)];
  for (const paths of [files, renewed]) await issue(ca, paths, ['localhost']);
  // On a busy machine, a reload could time out, which adds a warning and keeps the old key.
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const warn = t.mock.fn();
  const tls = new ReloadingTls(files, (level) => {
    if (level === 'warn') warn();
  });
  const assertUses = async (key: Buffer, warnings: number): Promise<void> => {
    const keys = [(await tls.requestOptions()).key, (await tls.requestOptions()).key];
    assert.deepEqual([...keys, warn.mock.callCount()], [key, key, warnings]);
  };
  const { readFileSync } = fs;
  const { readFile } = fs.promises;
  const read = t.mock.method(fs.promises, 'readFile');
  const oldKey = readFileSync(files.keyPath);
  return {
    slow: () => {
      fs.renameSync(renewed.keyPath, files.keyPath);
      return assertUses(oldKey, 1);
    },
    failing: () => {
      fs.renameSync(renewed.certPath, files.certPath);
      read.mock.mockImplementation(() => assert.fail(systemError('EACCES')));
      return assertUses(oldKey, 2);
    },
    healthy: () => {
      read.mock.mockImplementation(readFile);
      return assertUses(readFileSync(files.keyPath), 2);
    },
  };
}

async function setUpDescriptors(t: TestContext): Promise<Phases> {
  const listen = t.mock.method(Server.prototype, 'listen');
  const server = await startHttpServer({
    api: { listener: (_, response) => response.end(), endStreams: () => {} },
    listen: { host: '127.0.0.1', port: 0 },
    tls: null,
  });
  t.after(() => server.close(0));
  const sizes = { maxSegmentBytes: 700, maxArchiveBytes: 0, beganAfter: 0 };
  const { log } = await openLog({
    disk: systemDisk,
    directory: createTestDirectory(t),
    incarnation: '1'.repeat(32),
    ...sizes,
  });
  let [index, failures, lastFailure] = [0, 0, 2];
  const { open } = fs.promises;
  t.mock.method(fs.promises, 'open', (...args: Parameters<typeof open>) => {
    if (failures >= lastFailure) return open(...args);
    failures += 1;
    return Promise.reject(systemError('EMFILE'));
  });
  const fillSegment = () => {
    const entry = { kind: EntryKind.Normal, index: ++index, term: 1, data: Buffer.alloc(700, 1) } as const;
    return log.append({ hardState: { term: 1, vote: 0, commit: 0 }, configuration: null, entries: [entry] });
  };
  let appending: Promise<unknown>;
  return {
    slow: fillSegment,
    failing: () => {
      lastFailure = Number.POSITIVE_INFINITY;
      (listen.mock.calls[0]!.this as Server).emit('error', systemError('EMFILE'));
      appending = Promise.all([fillSegment(), fillSegment()]);
      return until(() => failures > 5);
    },
    healthy: async () => {
      lastFailure = 0;
      await appending;
      await log.close();
      assert.equal((await fetch(`http://127.0.0.1:${server.address.port}`)).status, 200);
    },
  };
}

function systemError(code: string): Error {
  return Object.assign(new Error(code), { code });
}
