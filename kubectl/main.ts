/**
 * The entry point of `kubectl-quorate`, which kubectl runs as `kubectl quorate` to administer operator-managed
 * clusters. It connects only to the Kubernetes API server.
 */
import { endAfter } from '../cli/terminal/end-process.ts';
import { runPlugin } from './program.ts';

void endAfter('kubectl quorate', runPlugin(process.argv.slice(2)));
