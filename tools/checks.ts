/** Defines and runs the static checks. A failed check prints its output and does not stop the others. */
import { spawn } from 'node:child_process';
import path from 'node:path';
import { countWorkers, readCapacity } from './machine-capacity.ts';
import { programDirectories } from './test-runner/prerequisites.ts';

export type Check = { readonly name: string; readonly args: readonly string[]; readonly fixCommand?: string };

/** The compiler and the type-aware linter each hold the types of the whole tree. */
const GIB_PER_CHECK = 2;

const bin = (file: string): string => path.join('node_modules', file);

/** The compiler's incremental cache, which makes a check after a small change five times faster. */
const TYPES_CACHE = bin('.cache/quorate/types.tsbuildinfo');

export const checks: readonly Check[] = [
  {
    name: 'format and lint',
    args: [bin('@biomejs/biome/bin/biome'), 'check', '--colors=off', '--max-diagnostics=50'],
    fixCommand: 'npm run format',
  },
  { name: 'type-aware lint', args: [bin('oxlint/bin/oxlint'), '--deny-warnings'] },
  {
    name: 'types',
    // Parallel checkers repeat each other's work, and the other checks already use the remaining cores.
    args: [bin('typescript/bin/tsc'), '-p', '.', '--checkers', '1', '--incremental', '--tsBuildInfoFile', TYPES_CACHE],
  },
  { name: 'console types', args: [bin('typescript/bin/tsc'), '-p', 'node/console', '--checkers', '1'] },
  { name: 'dead code', args: [bin('knip/bin/knip.js'), '--no-progress', '--no-config-hints'] },
  { name: 'import rules', args: ['tools/check-imports.ts'] },
  { name: 'time of .ci/run', args: ['tools/check-ci-time.ts'] },
  { name: 'generated docs', args: ['tools/generate-docs.ts', '--check'], fixCommand: 'npm run docs' },
  { name: 'CRD', args: ['tools/crds.ts', '--check'], fixCommand: 'npm run crds' },
  { name: 'alerts and dashboards', args: ['tools/monitoring.ts', '--check'], fixCommand: 'npm run monitoring' },
  { name: 'chart and manifest', args: ['tools/manifests.ts', '--check'], fixCommand: 'npm run manifests' },
];

/** Runs the checks and returns those that failed. */
export async function runChecks(list: readonly Check[]): Promise<Check[]> {
  const capacity = readCapacity();
  const workers = countWorkers(capacity, GIB_PER_CHECK);
  const env = {
    ...process.env,
    // The check of the manifest needs Helm, which the test runner may have installed.
    PATH: [...programDirectories, process.env['PATH']].join(path.delimiter),
    // Otherwise knip allocates a buffer of 6 GiB, which Linux refuses on a machine with less memory.
    KNIP_DISABLE_RAW_TRANSFER: '1',
    // The linter starts one type checker for each thread, and each has its own copy of the types.
    GOMAXPROCS: String(Math.min(capacity.cores, workers + 1)),
    GOMEMLIMIT: `${Math.floor((0.75 * capacity.memoryBytes) / workers)}B`,
  };
  const queue = list.values();
  const failed: Check[] = [];
  const work = async (): Promise<void> => {
    for (const check of queue) {
      if (!(await passes(check, env))) failed.push(check);
    }
  };
  await Promise.all(Array.from({ length: workers }, work));
  return failed;
}

async function passes({ name, args, fixCommand }: Check, env: NodeJS.ProcessEnv): Promise<boolean> {
  const began = performance.now();
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => {
    output += chunk.toString();
  });
  child.stderr.on('data', (chunk: Buffer) => {
    output += chunk.toString();
  });
  const code = await new Promise<number | null>((resolve, reject) => {
    child.on('error', reject);
    child.on('close', resolve);
  });
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  if (code === 0) {
    console.log(`check ${name}: ok (${seconds} s)`);
    return true;
  }
  console.log(`\n${output.trim()}\ncheck ${name}: FAILED${fixCommand === undefined ? '' : `; try: ${fixCommand}`}\n`);
  return false;
}
