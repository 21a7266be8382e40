/** Runs a `quorate` command in this process, which costs a small part of starting one. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { quorateProgram } from '../../cli/program.ts';

/** The output of the current command. The test reporter writes to the same streams. */
const captured = new AsyncLocalStorage<Buffer[]>();

for (const stream of [process.stdout, process.stderr]) {
  const write = stream.write.bind(stream) as (...args: unknown[]) => boolean;
  stream.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    const output = captured.getStore();
    if (output === undefined) return write(chunk, ...rest);
    if (stream === process.stdout) output.push(Buffer.from(chunk));
    return true;
  };
}

/** @returns the standard output @throws the error that the command would report */
export async function runCommand(line: string): Promise<string> {
  const args = line.split(' ');
  const program = await quorateProgram((name) => name === args[0]);
  const output: Buffer[] = [];
  await captured.run(output, () => program.parseAsync(args, { from: 'user' }));
  return Buffer.concat(output).toString();
}
