/** The worker thread for bcrypt.ts. */
import { parentPort } from 'node:worker_threads';
import { compareSync, hashSync } from 'bcryptjs';
import type { BcryptTask } from './bcrypt.ts';

parentPort!.on('message', (task: BcryptTask) => {
  const { password } = task;
  parentPort!.postMessage('cost' in task ? hashSync(password, task.cost) : compareSync(password, task.stored));
});
