/** Runs a `quorate` command in this process, which costs a small part of starting one. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { quorateProgram, runQuorate } from '../../cli/program.ts';

type Output = { readonly stdout: Buffer[]; readonly stderr: Buffer[] };

/** The output of the current command. The test reporter writes to the same streams. */
const captured = new AsyncLocalStorage<Output>();

for (const stream of [process.stdout, process.stderr]) {
  const write = stream.write.bind(stream) as (...args: unknown[]) => boolean;
  stream.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    const output = captured.getStore();
    if (output === undefined) return write(chunk, ...rest);
    output[stream === process.stdout ? 'stdout' : 'stderr'].push(Buffer.from(chunk));
    return true;
  };
}

/** @returns the standard output @throws the error that the command would report */
export async function runCommand(line: string): Promise<string> {
  return Buffer.concat((await capture(line)).stdout).toString();
}

/** Like `runCommand`, but returns the standard error. */
export async function warningsOf(line: string): Promise<string> {
  return Buffer.concat((await capture(line)).stderr).toString();
}

async function capture(line: string): Promise<Output> {
  const args = line.split(' ');
  const program = await quorateProgram((name) => name === args[0]);
  const output: Output = { stdout: [], stderr: [] };
  await captured.run(output, () => program.parseAsync(args, { from: 'user' }));
  return output;
}

/** Also reports errors as the program does. The exit code belongs to the process, so run one command at a time. */
export async function runToEnd(args: readonly string[]): Promise<{ code: number; stdout: string; stderr: string }> {
  const output: Output = { stdout: [], stderr: [] };
  const ownCode = process.exitCode;
  process.exitCode = 0;
  await captured.run(output, () => runQuorate(args));
  const code = process.exitCode;
  process.exitCode = ownCode;
  return { code, stdout: Buffer.concat(output.stdout).toString(), stderr: Buffer.concat(output.stderr).toString() };
}
