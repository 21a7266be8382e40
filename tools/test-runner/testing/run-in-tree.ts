/** Runs the test runner in a temporary tree. */
import { spawnSync } from 'node:child_process';
import { type DisposableTempDir, mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';

type Outcome = { readonly status: number | null; readonly lines: readonly string[]; readonly last: string };

/** Creates a tree that contains these files. */
export function makeTree(files: Record<string, string>): DisposableTempDir {
  const tree = mkdtempDisposableSync(path.join(os.tmpdir(), 'quorate-tests-'));
  for (const [file, content] of Object.entries(files)) {
    mkdirSync(path.join(tree.path, path.dirname(file)), { recursive: true });
    const imports = file.endsWith('.ts') ? `import { test, describe } from 'node:test';\n` : '';
    writeFileSync(path.join(tree.path, file), imports + content);
  }
  return tree;
}

export function runIn(cwd: string, env: Record<string, string>, args: readonly string[]): Outcome {
  // Remove NODE_TEST_CONTEXT, which would make the inner run act as part of this one.
  const { NODE_TEST_CONTEXT: _, CI: __, ...outer } = process.env;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [path.join(import.meta.dirname, '../../test.ts'), ...args],
    {
      cwd,
      encoding: 'utf8',
      env: { ...outer, ...env },
    },
  );
  const lines = `${stdout}${stderr}`.trimEnd().split('\n');
  return { status, lines, last: lines.at(-1)! };
}

/** Returns the output of `npm test -- node` in a tree that contains these files. */
export function runTestsOf(
  files: Record<string, string>,
  env: Record<string, string> = {},
  args: readonly string[] = ['node'],
): Outcome {
  using tree = makeTree(files);
  return runIn(tree.path, env, args);
}
