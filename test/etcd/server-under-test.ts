/** The program that tests start as `etcd`. It is Quorate, unless QUORATE_TEST_SERVER=etcd selects the real etcd. */
import { fileURLToPath } from 'node:url';

/** The real etcd validates the tests: they must pass with either server. */
export const testsRealEtcd: boolean = process.env['QUORATE_TEST_SERVER'] === 'etcd';

/** The executable that users link to under the name `etcd`. */
export const QUORATE: string = fileURLToPath(new URL('../../bin/quorate-etcd', import.meta.url));
