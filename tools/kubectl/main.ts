/** `npm run kubectl -- DIRECTORY [URL]`: builds the kubectl plugin. URL is where its files will be published. */
import { execFileSync } from 'node:child_process';
import { buildKubectl } from './build.ts';

const [directory, url = ''] = process.argv.slice(2);
if (directory === undefined) {
  console.error('usage: npm run kubectl -- DIRECTORY [URL]');
  process.exitCode = 2;
} else {
  const committedSeconds = execFileSync('git', ['log', '-1', '--format=%ct'], { encoding: 'utf8' });
  const modifiedAt = new Date(Number(committedSeconds) * 1000);
  for (const file of await buildKubectl(directory, { modifiedAt, url })) console.log(file);
}
