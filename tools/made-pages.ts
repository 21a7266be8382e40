/** `npm run docs`: writes the pages that are made from code. With `--check` only tells whether they are up to date. */
import { makeFile } from './made-file.ts';
import { metricsPage } from './metrics-page.ts';
import { settingsPage } from './settings-page.ts';

makeFile('docs/reference/configuration.md', settingsPage(), 'is not what the schema in node/config/settings.ts says');
makeFile(
  'docs/reference/metrics.md',
  await metricsPage(),
  'is not what the code declares: node/metrics/, operator/, monitoring/',
);
