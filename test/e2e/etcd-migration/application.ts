/** A pod that uses etcdctl with the same address and credentials before, during and after a migration. */
import assert from 'node:assert/strict';
import { eventually, type Kubectl } from '../kubectl.ts';
import { restrictedPod } from '../restricted-pod.ts';
import { type EtcdSet, PODS } from './etcd-set.ts';

/** Writes new keys while the file `writing` exists, and records those that were acknowledged. */
const WRITERS = `
  touch writing acknowledged
  for writer in a b c; do
    while [ -e writing ]; do
      n=$((n + 1))
      if etcdctl put "app/$writer$n" value; then echo "app/$writer$n" >> acknowledged; fi
    done &
  done
  wait
  touch stopped`;
const LONG_TIMEOUT = 'etcdctl --dial-timeout=60s --command-timeout=60s';
const AS_ROOT = `${LONG_TIMEOUT} --user root:secret`;

export class Application {
  readonly #kubectl: Kubectl;

  constructor(kubectl: Kubectl) {
    this.#kubectl = kubectl;
  }

  /** Enables authentication, and starts writing. */
  async start(image: string): Promise<void> {
    const variables = {
      ENDPOINTS: 'https://db:2379',
      CACERT: '/tls/ca.crt',
      CERT: '/tls/tls.crt',
      KEY: '/tls/tls.key',
    };
    const container = {
      image,
      args: ['sleep', '86400'],
      workingDir: '/files',
      env: Object.entries(variables).map(([name, value]) => ({ name: `ETCDCTL_${name}`, value })),
      volumeMounts: ['tls', 'files'].map((name) => ({ name, mountPath: `/${name}` })),
    };
    const volumes = [
      { name: 'tls', secret: { secretName: 'app-tls' } },
      { name: 'files', emptyDir: {} },
    ];
    await this.#kubectl.apply(restrictedPod({ name: 'app' }, container, { volumes }));
    await eventually('etcd to respond', 120_000, () => this.#shell('etcdctl put private value'));
    const setup = [
      'user add root:secret',
      'user grant-role root root',
      'user add app --no-password',
      'role add app',
      'role grant-permission app --prefix readwrite app/',
      'user grant-role app app',
      'auth enable',
    ];
    await this.#shell(setup.map((line) => `${LONG_TIMEOUT} ${line}`).join('\n'));
    await this.#shell(`(${WRITERS}) > writers.log 2>&1 &`);
    await this.untilMoreWrites();
  }

  async untilMoreWrites(): Promise<void> {
    const wanted = (await this.#acknowledged()).length + 30;
    await eventually(
      'more writes',
      180_000,
      async () => (await this.#acknowledged()).length >= wanted,
      () => this.#shell('tail writers.log'),
    );
  }

  async stopWriting(): Promise<void> {
    await this.#shell('rm writing');
    await eventually('the writers to stop', 60_000, () => this.#shell('ls stopped'));
  }

  /** Checks every member under its original DNS name: the data, the permissions and the root password. */
  async assertNothingLost(etcd: EtcdSet): Promise<void> {
    const acknowledged = await this.#acknowledged();
    for (const pod of PODS) {
      const at = `ETCDCTL_ENDPOINTS=https://${etcd.host(pod)}:2379`;
      // DNS can still have the address of the previous pod.
      const keys = await eventually(`${pod} to respond`, 120_000, () =>
        this.#shell(`${at} etcdctl get --prefix app/ --keys-only`),
      );
      const stored = new Set(keys.split('\n'));
      assert.deepEqual(
        acknowledged.filter((key) => !stored.has(key)),
        [],
      );
      await assert.rejects(this.#shell(`${at} ${LONG_TIMEOUT} get private`), /permission denied/);
      assert.equal(await this.#shell(`${at} ${AS_ROOT} get private`), 'private\nvalue\n');
    }
  }

  async snapshot(): Promise<Buffer> {
    await this.#shell(`${AS_ROOT} snapshot save etcd.snapshot`);
    return Buffer.from(await this.#shell(`node -p 'fs.readFileSync("etcd.snapshot", "base64")'`), 'base64');
  }

  async #acknowledged(): Promise<readonly string[]> {
    return (await this.#shell('touch acknowledged; cat acknowledged')).split('\n').slice(0, -1);
  }

  #shell(script: string): Promise<string> {
    return this.#kubectl.run(['exec', 'app', '--', 'sh', '-ec', script]);
  }
}
