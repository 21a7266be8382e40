/** `npm run docs`: generates the configuration, etcd flag, limits and metrics references. `--check` only verifies them. */
import { etcdFlagsPage } from './etcd-flags-page.ts';
import { writeGeneratedFile } from './generated-file.ts';
import { LIMITS_PAGE, limitsPage } from './limits-page.ts';
import { metricsPage } from './metrics-page.ts';
import { settingsPage } from './settings-page.ts';

writeGeneratedFile(
  'docs/reference/configuration.md',
  settingsPage(),
  'does not match the schema in node/config/settings.ts',
);
writeGeneratedFile('docs/reference/etcd-flags.md', etcdFlagsPage(), 'does not match node/config/etcd/flag-table.ts');
writeGeneratedFile(LIMITS_PAGE, limitsPage(), 'does not match node/admission/limit-table.ts');
writeGeneratedFile(
  'docs/reference/metrics.md',
  await metricsPage(),
  'does not match the declarations in node/metrics/, operator/ and monitoring/',
);
