/** A control plane node. Its files are in a temporary directory, which kubeadm uses as the root directory. */
import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import { etcdctl } from '../etcdctl.ts';

const API_VERSION = 'kubeadm.k8s.io/v1beta4';
/** kubeadm retries for minutes. Stopping it earlier puts its output into the test's error. */
const KUBEADM_TIMEOUT_MS = 170_000;
const run = promisify(execFile);

export class ControlPlaneNode {
  readonly root: string;
  readonly #name: string;
  readonly #address: string;

  constructor(directory: string, number: number) {
    this.#name = `control-plane-${number}`;
    this.#address = `192.0.2.${number}`;
    this.root = join(directory, this.#name);
  }

  /** Runs phases of `kubeadm init`, with additional fields in the ClusterConfiguration. */
  async init(phases: readonly string[], cluster: object = {}): Promise<void> {
    const { stdout: version } = await run('kubeadm', ['version', '--output=short']);
    const documents = [
      { kind: 'InitConfiguration', localAPIEndpoint: { advertiseAddress: this.#address } },
      { kind: 'ClusterConfiguration', kubernetesVersion: version.trim(), ...cluster },
    ] as const;
    for (const phase of phases) await this.#kubeadm(`init phase ${phase}`, ...documents);
  }

  /** Runs the phase of `kubeadm join --control-plane` that adds a learner, writes its manifest and promotes it. */
  async joinEtcd(): Promise<void> {
    // The command insists on an interface besides loopback, but does not use it. This one leads nowhere.
    await run('sh', ['-c', 'ip link add eth0 up type veth && ip address add 198.51.100.1/32 dev eth0']);
    await this.#kubeadm('join phase etcd-join', {
      kind: 'JoinConfiguration',
      controlPlane: { localAPIEndpoint: { advertiseAddress: this.#address } },
      discovery: { file: { kubeConfigPath: '/etc/kubernetes/admin.conf' } },
    });
  }

  async #kubeadm(command: string, ofNode: object, ...others: readonly object[]): Promise<void> {
    const nodeRegistration = { name: this.#name, criSocket: 'unix:///unused.sock' };
    const documents = [{ ...ofNode, nodeRegistration }, ...others];
    const text = documents.map((document) => stringify({ apiVersion: API_VERSION, ...document })).join('---\n');
    await mkdir(this.root, { recursive: true });
    await writeFile(join(this.root, 'kubeadm.yaml'), text);
    await run('kubeadm', [...command.split(' '), '--config=/kubeadm.yaml', `--rootfs=${this.root}`], {
      timeout: KUBEADM_TIMEOUT_MS,
    });
  }

  async kubectl(...args: string[]): Promise<string> {
    const flags = [`--kubeconfig=${this.root}/etc/kubernetes/super-admin.conf`, `--cache-dir=${this.root}/cache`];
    return (await run('kubectl', [...flags, ...args])).stdout;
  }

  /** Runs etcdctl against the node's advertised address, with the certificate that kubeadm issues for health checks. */
  etcdctl(...args: string[]): Promise<string> {
    const client = `${this.root}/etc/kubernetes/pki/etcd/healthcheck-client`;
    const flags = [`--cacert=${this.caPath}`, `--cert=${client}.crt`, `--key=${client}.key`];
    return etcdctl(`https://${this.#address}:2379`, ...flags, ...args);
  }

  get caPath(): string {
    return `${this.root}/etc/kubernetes/pki/etcd/ca.crt`;
  }
}
