/** The prerequisites that test suites can declare: how to detect each one, and how to get it. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { isCommitKnown } from '../release/commit.ts';
import { releases } from '../release/releases.ts';
import { isInstalled } from '../run-command.ts';
import { cacheDirectory } from './cache-directory.ts';

export type Prerequisite = {
  readonly description: string;
  readonly isMet: () => boolean;
  /** A shell command that `--install` may run, or a step that only the user can take. */
  readonly remedy: { readonly command: string } | { readonly advice: string };
};

const programsDirectory = path.join(cacheDirectory, 'programs');
const QUINT_VERSION = '0.35.0';
const sudo = process.getuid?.() === 0 ? '' : 'sudo ';

/** The directories that the install commands below write to. The runner puts them first on PATH. */
export const programDirectories: readonly string[] = [
  'go',
  'python',
  'etcd',
  'etcd-3.4',
  'etcdctl-3.4',
  'helm',
  'kubectl',
  'kube-apiserver',
  'kubeadm',
  'quint',
].map((name) => path.join(programsDirectory, name, 'bin'));

/** In installation order: later commands use earlier programs. */
export const prerequisites = {
  binutils: programs(['readelf'], fromApt('binutils')),
  cc: programs(['cc'], fromApt('gcc libc6-dev')),
  chromium: {
    description: 'Chromium, at /usr/bin/chromium or at QUORATE_CHROMIUM',
    isMet: () => isInstalled(process.env['QUORATE_CHROMIUM'] ?? '/usr/bin/chromium'),
    remedy: fromApt('chromium'),
  },
  curl: programs(['curl'], fromApt('curl')),
  lsof: programs(['lsof'], fromApt('lsof')),
  iproute2: programs(['ip'], fromApt('iproute2')),
  jq: programs(['jq'], fromApt('jq')),
  mmdebstrap: programs(['mmdebstrap', 'ip', 'newuidmap'], fromApt('mmdebstrap iproute2 uidmap')),
  nginx: programs(['nginx'], fromApt('nginx-light')),
  openssl: programs(['openssl'], fromApt('openssl')),
  zsh: programs(['zsh'], fromApt('zsh')),
  prometheus: programs(['prometheus', 'promtool'], fromApt('prometheus')),
  python: {
    description: 'Python 3.15 or later as python3, with venv and pip',
    isMet: () => succeeds('python3', '-c', 'import sys, venv, ensurepip; sys.exit(sys.version_info < (3, 15))'),
    remedy: fromCondaForge('python', 'python=3.15'),
  },
  'ssh-keygen': programs(['ssh-keygen'], fromApt('openssh-client')),
  // The test machines share this machine's programs, and reach no mirror.
  systemd: programs(['systemctl', 'sudo', 'adduser', 'ip'], fromApt('systemd sudo adduser iproute2')),
  'system-node': {
    description: 'this Node.js in /usr/bin or /usr/local/bin, where a service finds it',
    isMet: () => /^\/usr(?:\/local)?\/bin\/node$/.test(process.execPath),
    remedy: { advice: 'see https://nodejs.org/en/download' },
  },
  micromamba: programs(['micromamba'], {
    advice: 'see https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html',
  }),
  go: { description: 'Go 1.27 or later', isMet: hasRecentGo, remedy: fromCondaForge('go', 'go-nocgo=1.27') },
  // The remedy builds etcd from source, so a test file that needs `etcd` also declares `go`.
  etcd: programs(['etcd', 'etcdctl', 'etcdutl'], {
    command: Object.entries({ etcd: 'server', etcdctl: 'etcdctl', etcdutl: 'etcdutl' })
      .map(
        ([program, module]) =>
          `go build -C test/etcd/programs -o "${programsDirectory}/etcd/bin/${program}" go.etcd.io/etcd/${module}/v3`,
      )
      .join(' && '),
  }),
  'etcd-3.4': programs(['etcd-3.4'], fromDebiansEtcd('etcd-server', 'etcd')),
  'etcdctl-3.4': programs(['etcdctl-3.4'], fromDebiansEtcd('etcd-client', 'etcdctl')),
  helm: programs(['helm'], fromCondaForge('helm', 'kubernetes-helm=3.19.0')),
  kubectl: programs(['kubectl'], fromCondaForge('kubectl', 'kubernetes-client=1.34.3')),
  'kube-apiserver': programs(['kube-apiserver'], fromCondaForge('kube-apiserver', 'kubernetes-server=1.34.3')),
  kubeadm: programs(['kubeadm'], fromCondaForge('kubeadm', 'kubernetes-node=1.34.3')),
  // Not a devDependency, because it would add 44 MB to every checkout for one test file.
  quint: {
    description: `Quint ${QUINT_VERSION}`,
    isMet: () => spawnSync('quint', ['--version'], { encoding: 'utf8' }).stdout?.trim() === QUINT_VERSION,
    remedy: {
      command: `npm install --global --ignore-scripts --prefix "${programsDirectory}/quint" @informalsystems/quint@${QUINT_VERSION}`,
    },
  },
  'git-history': {
    description: 'a git clone with the commits of all releases',
    isMet: () => releases.every(({ commit }) => isCommitKnown(commit)),
    remedy: { command: 'git fetch --unshallow' },
  },
  'debian-12': {
    description: 'Debian 12, whose packages the image is built from',
    isMet: () => existsSync('/etc/debian_version') && readFileSync('/etc/debian_version', 'utf8').startsWith('12.'),
    remedy: { advice: 'run the suite in the container image node:26-bookworm' },
  },
  ipv6: {
    description: 'the IPv6 loopback address',
    isMet: () => Object.values(os.networkInterfaces()).some((list) => list?.some(({ address }) => address === '::1')),
    remedy: { advice: `run: ${sudo}sysctl net.ipv6.conf.lo.disable_ipv6=0` },
  },
  mount: {
    description: 'permission to mount a tmpfs',
    isMet: () => succeeds('unshare', '--mount', 'mount', '-t', 'tmpfs', 'tmpfs', os.tmpdir()),
    remedy: { advice: 'run the suite as root; a container needs --privileged' },
  },
  namespaces: {
    description: 'permission to create user, network and PID namespaces',
    isMet: () => succeeds('unshare', '--map-root-user', '--net', '--pid', '--fork', '--mount-proc', 'true'),
    remedy: { advice: 'run the suite as root; a container needs --privileged' },
  },
  docker: {
    description: 'the Docker engine that DOCKER_HOST names, and Docker Compose',
    // Without the variable, the client would use an engine that the user has not offered to the tests.
    isMet: () =>
      Boolean(process.env['DOCKER_HOST']) && succeeds('docker', 'version') && succeeds('docker', 'compose', 'version'),
    remedy: { advice: 'start Docker, and run: export DOCKER_HOST=unix:///var/run/docker.sock' },
  },
  machines: {
    description: 'a script that boots machines with systemd (QUORATE_MACHINES), and root',
    isMet: () => existsSync(process.env['QUORATE_MACHINES'] ?? '') && process.getuid?.() === 0,
    remedy: { advice: 'as root, run: export QUORATE_MACHINES=$PWD/.ci/machines, or pass --no-machines' },
  },
  kubernetes: variables('a disposable Kubernetes cluster', 'QUORATE_E2E_CONTEXT', 'QUORATE_E2E_IMAGE'),
  'upgrade-image': variables('a second tag of the image', 'QUORATE_E2E_UPGRADE_IMAGE'),
  'image-builder': variables('a command that builds images for the nodes', 'QUORATE_E2E_BUILD_IMAGE'),
  'image-loader': variables('a command that loads image archives onto the nodes', 'QUORATE_E2E_LOAD_IMAGE'),
  'node-faults': variables('a command that disconnects and stops nodes', 'QUORATE_E2E_NODE_FAULTS'),
} as const satisfies Record<string, Prerequisite>;

export type PrerequisiteName = keyof typeof prerequisites;

function programs(names: readonly string[], remedy: Prerequisite['remedy']): Prerequisite {
  return { description: names.join(', '), isMet: () => names.every(isInstalled), remedy };
}

function variables(description: string, ...names: readonly string[]): Prerequisite {
  return {
    description: `${description} (${names.join(', ')})`,
    isMet: () => names.every((name) => (process.env[name] ?? '') !== ''),
    remedy: { advice: 'with Docker and kind, run: cluster=$(.ci/kind/up) && eval "$cluster"' },
  };
}

function fromApt(packages: string): Prerequisite['remedy'] {
  return { command: `${sudo}apt-get update -q && ${sudo}apt-get install -qy --no-install-recommends ${packages}` };
}

/** The package is only unpacked, so that it starts no service, and does not shadow the current version. */
function fromDebiansEtcd(packageName: string, program: string): Prerequisite['remedy'] {
  const directory = `${programsDirectory}/${program}-3.4`;
  return {
    command: [
      `mkdir -p "${directory}/bin"`,
      `cd "${directory}"`,
      `${sudo}apt-get update -q`,
      `apt-get download '${packageName}=3.4.*'`,
      `dpkg -x ${packageName}_*.deb .`,
      `mv usr/bin/${program} bin/${program}-3.4`,
    ].join(' && '),
  };
}

function fromCondaForge(name: string, spec: string): Prerequisite['remedy'] {
  return {
    command: `micromamba create -qy -p "${programsDirectory}/${name}" --override-channels -c conda-forge ${spec}`,
  };
}

function succeeds(program: string, ...args: readonly string[]): boolean {
  return spawnSync(program, args).status === 0;
}

function hasRecentGo(): boolean {
  const { status, stdout } = spawnSync('go', ['env', 'GOVERSION'], { encoding: 'utf8' });
  return status === 0 && Number(/^go1\.(\d+)/.exec(stdout)?.[1]) >= 27;
}
