/** Fails on forbidden imports between modules, and on cycles of directories. The linter finds cycles of files. */
import { globSync, readFileSync } from 'node:fs';
import { directoryCycles, forbiddenImports } from './import-rules.ts';

const files = globSync(
  '{node,platform,operator,client,cli,backup,standby,kubectl,test,examples,bench,tools,monitoring}/**/*.ts',
).map((file) => file.replaceAll('\\', '/'));
const sources = new Map(files.sort().map((file) => [file, readFileSync(file, 'utf8')]));
const problems = [...sources]
  .flatMap(([file, source]) => forbiddenImports(file, source))
  .concat(directoryCycles(sources));
for (const problem of problems) console.error(problem);
if (problems.length > 0) process.exitCode = 1;
