/** `npm run check`: runs all static checks. Exits with code 1 if any fails. */
import { checks, runChecks } from './checks.ts';

process.exitCode = (await runChecks(checks)).length === 0 ? 0 : 1;
