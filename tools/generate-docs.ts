/** `npm run docs`: generates the references that derive from the code. `--check` only verifies them. */
import { CAUSES_PAGE, causesPage } from './causes-page.ts';
import { cliPage } from './cli-page.ts';
import { etcdFlagsPage } from './etcd-flags-page.ts';
import { writeGeneratedFile } from './generated-file.ts';
import { HEALTH_PAGE, healthPage } from './health-page.ts';
import { LIMITS_PAGE, limitsPage } from './limits-page.ts';
import { logEventsPage } from './log-events/page.ts';
import { metricsPage } from './metrics-page.ts';
import { settingsPage } from './settings-page.ts';

writeGeneratedFile(
  'docs/reference/configuration.md',
  settingsPage(),
  'does not match the schema in node/config/settings.ts',
);
writeGeneratedFile('docs/reference/etcd-flags.md', etcdFlagsPage(), 'does not match node/config/etcd/flag-table.ts');
writeGeneratedFile(CAUSES_PAGE, causesPage(), 'does not match operator/view/causes.ts');
writeGeneratedFile(HEALTH_PAGE, healthPage(), 'does not match node/server/health/policy.ts');
writeGeneratedFile(LIMITS_PAGE, limitsPage(), 'does not match node/admission/limit-table.ts');
writeGeneratedFile(
  'docs/reference/metrics.md',
  await metricsPage(),
  'does not match the declarations in node/metrics/, operator/ and monitoring/',
);
writeGeneratedFile('docs/reference/cli.md', await cliPage(), 'does not match the commands in cli/ and kubectl/');
writeGeneratedFile('docs/reference/log-events.md', logEventsPage(), 'does not match the log calls in the code');
