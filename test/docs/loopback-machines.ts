/** Runs the guides for machines without root: a machine is a directory, with loopback ports and a plain process. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type Program, start } from '../cli/testing/program.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { assertPrints, type Line, root } from './console-lines.ts';
import { Loopback, shellIn } from './loopback.ts';
import type { Shell } from './shell.ts';

const NUMBERS = [1, 2, 3];
const STOPS_UNIT = /systemctl (?:stop|disable --now) quorate/;

function machineExample(name: string): string {
  return readFileSync(path.join(root, 'examples/machines', name), 'utf8');
}

export type LoopbackMachines = AsyncDisposable & {
  /** The administrator's shell. */
  readonly shell: Shell;
  /** Runs the lines with `sudo` on every member's machine, and the others on the administrator's. */
  follow(lines: readonly Line[]): Promise<void>;
  /** Runs the lines on the machine of one member, counted from 1. */
  followOn(n: number, lines: readonly Line[]): Promise<void>;
};

export async function loopbackMachines(): Promise<LoopbackMachines> {
  const cleanup = new AsyncDisposableStack();
  const directory = cleanup.use(await temporaryDirectory()).path;
  const loopback = await Loopback.reserve();
  const shell = shellIn(directory);
  for (const n of NUMBERS) mkdirSync(`${directory}/m${n}`);

  const units = new Map<number, Program>();
  const startUnit = (n: number): void => {
    const etc = `${directory}/m${n}/etc`;
    const settings = loopback.exchange(readFileSync(`${etc}/member.yaml`, 'utf8'), n);
    writeFileSync(
      `${etc}/member.yaml`,
      settings.replaceAll('/etc/quorate', etc).replace('/var/lib/quorate', `${etc}/data`),
    );
    const [, args] = /^ExecStart=\/usr\/bin\/env quorate (.*)$/m.exec(machineExample('quorate.service')) ?? [];
    const unit = start(args!.replace('/etc/quorate', etc).split(' '), { env: { QUORATE_NAME: `m${n}` } });
    units.set(n, cleanup.use(unit));
  };

  const run = async (line: Line): Promise<void> => {
    if (line.text.startsWith('sudo systemctl enable')) return NUMBERS.forEach(startUnit);
    const text = line.text.startsWith('sudo ')
      ? `for n in ${NUMBERS.join(' ')}; do (cd m$n; ${line.text.replace(/sudo |-g quorate /g, '').replace('/etc/quorate', 'etc')}); done`
      : line.text
          .replaceAll('scp ', 'cp ')
          .replaceAll('10.0.0.$n:', 'm$n/')
          .replace(/=10\.0\.0\.\d/g, '$&:2379');
    assertPrints(line, await shell.run(loopback.exchange(text)));
  };

  const runOn = async (n: number, line: Line): Promise<void> => {
    if (line.text.startsWith('sudo systemctl enable')) return startUnit(n);
    if (STOPS_UNIT.test(line.text)) await units.get(n)?.[Symbol.asyncDispose]();
    const text = line.text
      .replaceAll('sudo ', '')
      .replace(STOPS_UNIT, 'true')
      .replace(/chown (?:-R )?\S+/, 'true')
      .replaceAll('/etc/quorate', 'etc')
      .replaceAll('/var/lib/quorate', 'etc/data');
    assertPrints(line, await shellIn(`${directory}/m${n}`).run(loopback.exchange(text, n)));
  };

  return {
    shell,
    follow: async (lines) => {
      for (const line of lines) await run(line);
    },
    followOn: async (n, lines) => {
      for (const line of lines) await runOn(n, line);
    },
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  };
}
