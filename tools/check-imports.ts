/** Fails on forbidden imports between modules and on import cycles. */
import { globSync, readFileSync } from 'node:fs';
import { importCycles } from './import-cycles.ts';
import { forbiddenImports } from './import-rules.ts';

const files = globSync(
  '{node,operator,client,cli,backup,follow,kubectl,test,examples,bench,tools,monitoring}/**/*.ts',
).map((file) => file.replaceAll('\\', '/'));
const sources = new Map(files.sort().map((file) => [file, readFileSync(file, 'utf8')]));
const problems = [...sources].flatMap(([file, source]) => forbiddenImports(file, source));
problems.push(...importCycles(sources));
for (const problem of problems) console.error(problem);
if (problems.length > 0) process.exitCode = 1;
