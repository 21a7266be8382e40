/**
 * Runs the commands of docs/guides/deploy-on-machines.md and the files in examples/machines/, with loopback ports in
 * place of the three machines. The steps that need root run in test/machines/.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { type Program, start } from '../cli/testing/program.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { assertPrints, linesOf, root } from './console-lines.ts';
import { Loopback, shellIn } from './loopback.ts';

const PAGE = 'docs/guides/deploy-on-machines.md';
const numbers = [1, 2, 3] as const;

const example = (name: string): string => readFileSync(path.join(root, 'examples/machines', name), 'utf8');

test('the three commands form a cluster', async () => {
  await using directory = await temporaryDirectory();
  const loopback = await Loopback.reserve();
  const shell = shellIn(directory.path);
  await using members = new AsyncDisposableStack();
  for (const line of linesOf(PAGE, 'Run without systemd')) {
    const text = loopback.exchange(line.text);
    const [, name] = /^quorate node --name (\w+) /.exec(text) ?? [];
    // A follower may have to catch up before all are healthy.
    if (text === 'quorate status') await until('all members to be healthy', () => shell.run(text).catch(() => null));
    else if (name === undefined) assertPrints(line, await shell.run(text));
    else members.use(start(text.replace('quorate-data', `${directory.path}/${name}`).split(/ +/).slice(1)));
  }
});

test('with the documented certificates, the systemd unit starts members that require TLS', {}, async () => {
  await using directory = await temporaryDirectory();
  const loopback = await Loopback.reserve();
  const shell = shellIn(directory.path);
  const [, args] = /^ExecStart=\/usr\/bin\/env quorate (.*)$/m.exec(example('quorate.service')) ?? [];
  const startMember = (n: number): Program => {
    const etc = `${directory.path}/m${n}`;
    const settings = loopback.exchange(example('member.yaml'), n).replaceAll('/etc/quorate', etc);
    writeFileSync(`${etc}/member.yaml`, settings.replace('/var/lib/quorate', `${etc}/data`));
    return start(args!.replace('/etc/quorate', etc).split(' '), { env: { QUORATE_NAME: `m${n}` } });
  };
  await using members = new AsyncDisposableStack();
  const lines = [...linesOf(PAGE, 'TLS'), ...linesOf(PAGE, 'Run with systemd')];
  for (const line of lines.filter(({ text }) => !/\b(?:sudo|scp) /.test(text))) {
    // Start the members after the certificates exist and before the first client command.
    if (line.text.startsWith('export QUORATE_ENDPOINTS')) for (const n of numbers) members.use(startMember(n));
    assertPrints(line, await shell.run(loopback.exchange(line.text)));
  }
  await assert.rejects(
    shell.run('env --unset=QUORATE_CERT --unset=QUORATE_KEY quorate get greeting --timeout 2s'),
    /no member answered/,
  );
});
