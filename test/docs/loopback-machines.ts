/** Runs the guides for machines without root: a machine is a directory, with loopback ports and a plain process. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { start } from '../cli/testing/program.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { assertPrints, type Line, root } from './console-lines.ts';
import { Loopback, shellIn } from './loopback.ts';
import type { Shell } from './shell.ts';

const NUMBERS = [1, 2, 3];

function machineExample(name: string): string {
  return readFileSync(path.join(root, 'examples/machines', name), 'utf8');
}

export type LoopbackMachines = AsyncDisposable & {
  /** The administrator's shell. */
  readonly shell: Shell;
  /** Runs the lines with `sudo` on every member's machine, and the others on the administrator's. */
  follow(lines: readonly Line[]): Promise<void>;
};

export async function loopbackMachines(): Promise<LoopbackMachines> {
  const cleanup = new AsyncDisposableStack();
  const directory = cleanup.use(await temporaryDirectory()).path;
  const loopback = await Loopback.reserve();
  const shell = shellIn(directory);
  for (const n of NUMBERS) mkdirSync(`${directory}/m${n}`);

  const startUnit = (n: number): void => {
    const etc = `${directory}/m${n}/etc`;
    const settings = loopback.exchange(readFileSync(`${etc}/member.yaml`, 'utf8'), n);
    writeFileSync(
      `${etc}/member.yaml`,
      settings.replaceAll('/etc/quorate', etc).replace('/var/lib/quorate', `${etc}/data`),
    );
    const [, args] = /^ExecStart=\/usr\/bin\/env quorate (.*)$/m.exec(machineExample('quorate.service')) ?? [];
    cleanup.use(start(args!.replace('/etc/quorate', etc).split(' '), { env: { QUORATE_NAME: `m${n}` } }));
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

  return {
    shell,
    follow: async (lines) => {
      for (const line of lines) await run(line);
    },
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  };
}
