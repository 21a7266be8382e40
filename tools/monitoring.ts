/** `npm run monitoring`: generates the chart's alerts and dashboards from monitoring/. `--check` only verifies them. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { monitoringOutputs } from '../monitoring/outputs.ts';
import { fail, isCheck, makeFile } from './made-file.ts';

const COMPLAINT = 'differs from what monitoring/ generates';

for (const { directory, files } of monitoringOutputs) {
  const surplus = existsSync(directory) ? readdirSync(directory).filter((name) => !files.has(name)) : [];
  for (const file of surplus.map((name) => path.join(directory, name))) {
    if (isCheck) fail(`${file} ${COMPLAINT}`);
    else rmSync(file, { recursive: true });
  }
  for (const [name, content] of files) makeFile(path.join(directory, name), content, COMPLAINT);
}
