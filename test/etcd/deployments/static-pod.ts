/** Takes the kubelet's part for a static pod on the host network: its command, its mounts and its probes. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { get as httpGet } from 'node:http';
import { get as httpsGet } from 'node:https';
import { join } from 'node:path';
import type { V1Container, V1HTTPGetAction, V1Pod } from '@kubernetes/client-node';
import { parse } from 'yaml';
import { type Installed, Service } from './service.ts';

export class StaticPod extends Service {
  readonly container: V1Container;

  /** @param root the directory that stands for the node's root directory */
  constructor(installed: Installed, root: string, name: string) {
    const pod: V1Pod = parse(readFileSync(manifestPath(root, name), 'utf8'));
    const container = pod.spec!.containers[0]!;
    const mounts = container.volumeMounts!.map(({ name, mountPath }) => {
      const source = join(root, pod.spec!.volumes!.find((volume) => volume.name === name)!.hostPath!.path);
      mkdirSync(source, { recursive: true, mode: 0o700 });
      return { source, mountPath };
    });
    const onHost = (path: string): string => {
      const mount = mounts.find(({ mountPath }) => `${path}/`.startsWith(`${mountPath}/`));
      assert.ok(mount !== undefined, `${path} is on no volume of the pod ${name}`);
      return mount.source + path.slice(mount.mountPath.length);
    };
    super(
      installed,
      container.command!.map((arg) => arg.replace(/(?<==)\/.*/, onHost)),
    );
    this.container = container;
  }

  /** Waits for the startup and readiness probes. The liveness probe must then pass at once. */
  async ready(): Promise<void> {
    const { name, startupProbe, readinessProbe, livenessProbe } = this.container;
    await this.until(`the startup probe of ${name}`, () => this.#passes(startupProbe!.httpGet!));
    await this.until(`the readiness probe of ${name}`, () => this.#passes(readinessProbe!.httpGet!));
    assert.ok(await this.#passes(livenessProbe!.httpGet!), `the liveness probe of ${name} failed`);
  }

  #passes({ scheme, host, port, path }: V1HTTPGetAction): Promise<boolean> {
    const number = this.container.ports?.find(({ name }) => name === port)?.containerPort ?? port;
    // The kubelet neither presents nor verifies certificates.
    const options = { host, port: number, path, agent: false, rejectUnauthorized: false };
    return new Promise((resolve, reject) => {
      const request = (scheme === 'HTTPS' ? httpsGet : httpGet)(options, (response) => {
        resolve(response.resume().statusCode === 200);
      });
      request.once('error', reject);
    });
  }
}

export function manifestPath(root: string, name: string): string {
  return join(root, 'etc/kubernetes/manifests', `${name}.yaml`);
}
