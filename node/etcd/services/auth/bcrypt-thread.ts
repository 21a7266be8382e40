/** The worker thread for bcrypt.ts. It runs one task and exits. */
import { parentPort, workerData } from 'node:worker_threads';
import { compareSync, hashSync } from 'bcryptjs';
import type { BcryptTask } from './bcrypt.ts';

const task = workerData as BcryptTask;
parentPort!.postMessage('cost' in task ? hashSync(task.password, task.cost) : compareSync(task.password, task.stored));
