/** `npm run monitoring`: generates the chart's alerts and dashboards from monitoring/. `--check` only verifies them. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { monitoringOutputs } from '../monitoring/outputs.ts';
import { fail, isCheck, writeGeneratedFile } from './generated-file.ts';

const STALE_MESSAGE = 'differs from what monitoring/ generates';

for (const { directory, files } of monitoringOutputs) {
  const surplus = existsSync(directory) ? readdirSync(directory).filter((name) => !files.has(name)) : [];
  for (const file of surplus.map((name) => path.join(directory, name))) {
    if (isCheck) fail(`${file} ${STALE_MESSAGE}`);
    else rmSync(file, { recursive: true });
  }
  for (const [name, content] of files) writeGeneratedFile(path.join(directory, name), content, STALE_MESSAGE);
}
