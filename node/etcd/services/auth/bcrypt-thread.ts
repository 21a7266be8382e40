/** The worker thread for bcrypt.ts. It runs one task and exits. */
import { parentPort, workerData } from 'node:worker_threads';
import { compareSync, hashSync } from 'bcryptjs';
import type { BcryptTask } from './bcrypt.ts';

/** etcd's default. */
const COST = 10;

const { password, stored } = workerData as BcryptTask;
parentPort!.postMessage(stored === null ? hashSync(password, COST) : compareSync(password, stored));
