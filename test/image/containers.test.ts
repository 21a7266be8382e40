// @test {"needs": ["debian-12", "binutils", "go", "etcd", "openssl", "iproute2", "mount"], "releaseOnly": true}

/** Runs both images for this platform, with the settings of deployments that were written for etcd's or Bitnami's image. */
import assert from 'node:assert/strict';
import { chownSync, existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { etcdVariant } from '../../tools/image/etcd/variant.ts';
import { defaultVariant, type ImageVariant, writeImage } from '../../tools/image/image.ts';
import { fetchImageParts } from '../../tools/image/image-parts.ts';
import { hostPlatform } from '../../tools/image/platforms.ts';
import { runCommand } from '../../tools/run-command.ts';
import { until } from '../harness/until.ts';
import { Container, type ContainerSpec, OUTSIDE } from './container.ts';
import { indexOf, type UnpackedImage, unpackImage } from './unpack-image.ts';

const HEALTH_CHECK = '/opt/bitnami/scripts/etcd/healthcheck.sh';
const FROM_OUTSIDE = `--endpoints=${OUTSIDE}:2379`;
/** etcdctl's default timeouts are too short for a busy machine. */
const TIMEOUTS = { ETCDCTL_DIAL_TIMEOUT: '60s', ETCDCTL_COMMAND_TIMEOUT: '60s' };

const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-containers-'));
let minimal: UnpackedImage;
let compatible: UnpackedImage;

before(async () => {
  const parts = await fetchImageParts(path.join(directory, 'parts'), [], [hostPlatform()]);
  const metadata = { repository: 'quorate', version: '1.2.3', revision: '0123456', createdAt: new Date(0) };
  const build = async (variant: ImageVariant, tag: string): Promise<UnpackedImage> => {
    const layout = newVolume();
    await writeImage(`${layout}.tar`, `${layout}-work`, parts, variant, metadata, 0);
    runCommand('tar', ['-xf', `${layout}.tar`, '-C', layout]);
    assert.equal(indexOf(layout).annotations['org.opencontainers.image.ref.name'], tag);
    return unpackImage(layout, hostPlatform(), `${layout}-root`);
  };
  minimal = await build(defaultVariant, '1.2.3');
  compatible = await build(etcdVariant, '1.2.3-etcd');
});
after(() => rmSync(directory, { recursive: true }));

test('the default image has quorate on its PATH and at the old path, but no shell and no root user', async () => {
  await using member = new Container(minimal, { command: ['etcd'] });
  await member.ready();
  assert.equal(member.readCommandLine()[0], 'etcd');
  await member.exec('quorate', 'put', 'greeting', 'hello');
  assert.equal(await member.exec('node', '/app/cli/main.js', 'get', 'greeting'), 'hello');
  assert.equal(await member.exec('node', '--print', 'process.getuid()'), '65532');
  for (const program of ['/bin/sh', 'etcdctl']) await assert.rejects(member.exec(program), { code: 127 });
});

test("the default command of both images runs without V8's memory reducer", async () => {
  for (const image of [minimal, compatible]) {
    await using member = new Container(image, {});
    await until('the member to serve', () => member.output.includes('"serving"'), {
      timeoutMs: 180_000,
      describeState: async () => member.output,
    });
    assert.ok(member.readCommandLine().includes('--no-memory-reducer'));
  }
});

describe("in place of etcd's image", () => {
  test('one more layer has the tools of the served etcd version, and the license of every linked module', async () => {
    assert.deepEqual(compatible.layers.slice(0, -1), minimal.layers);
    await using shell = run({ command: ['sh', '-ec', 'etcd --version; etcdctl version; etcdutl version'] });
    assert.equal(await shell.exited, 0, shell.output);
    assert.match(shell.output, /^etcd Version: (\S+)$.*^etcdctl version: \1$.*^etcdutl version: \1$/ms);

    const notices = readFileSync(`${compatible.root}/usr/share/doc/etcd/THIRD-PARTY-LICENSES`, 'utf8');
    const buildInfo = runCommand('go', ['version', '-m', `${compatible.root}/usr/local/bin`]);
    const modules = [...buildInfo.matchAll(/^\t(?:mod|dep)\t(\S+)\t(\S+)/gm)];
    assert.ok(modules.length > 10);
    for (const [, name, version] of modules) assert.ok(notices.includes(`===== ${name} ${version}: `), name);
  });

  test('BusyBox implements every command in /bin', async () => {
    await using shell = run({
      command: ['sh', '-c', 'ls /bin | grep -vxF "$(busybox --list)" | grep -vx busybox; id -un'],
    });
    await shell.exited;
    assert.equal(shell.output, 'root\n');
  });

  test("the default command continues in etcd's working directory, on loopback only, and stops on SIGTERM", async () => {
    const volumes = { '/var/lib/etcd': newVolume() };
    await writeWithEtcd({ volumes }, '/var/lib/etcd/default.etcd');
    await using member = run({ volumes });
    assert.equal(await readKey(member), 'from etcd');
    await member.exec('nc', '127.0.0.1', '2379', '-e', 'true');
    await assert.rejects(member.exec('nc', OUTSIDE, '2379', '-e', 'true'), /refused/);
    assert.equal(await member.stop(), 0);
  });

  test("Milvus's command and health check work on a root-owned volume, as do a snapshot and its restore", async () => {
    const volumes = { '/etcd': newVolume() };
    await writeWithEtcd({ volumes }, '/etcd');
    const command =
      'etcd -advertise-client-urls=http://etcd:2379 -listen-client-urls http://0.0.0.0:2379 --data-dir'.split(' ');
    await using member = run({ volumes, command: [...command, '/etcd'] });
    await member.ready();
    assert.match(member.readCommandLine().join(' '), /^etcd .* --data-dir \/etcd $/);
    await member.exec('etcdctl', 'endpoint', 'health');
    await member.exec('etcdctl', 'snapshot', 'save', '/tmp/snapshot');
    await member.exec('etcdutl', 'snapshot', 'restore', '/tmp/snapshot', '--data-dir=/etcd/restored');
    // jetcd's test container runs this before it stops.
    await member.exec('chmod', 'o+rwx', '-R', '/etcd/restored');
    await using restored = run({ volumes, command: [...command, '/etcd/restored'] });
    assert.equal(await readKey(restored), 'from etcd');
  });

  test("Karmada's shell probe and Bitnami's health check pass with client certificates", async () => {
    const pki = newVolume();
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
    const leaf = '-CA ca.crt -CAkey ca.key -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE';
    runCommand('openssl', `${request} -subj /CN=ca -keyout ca.key -out ca.crt`.split(' '), { cwd: pki });
    runCommand('openssl', `${request} -subj /CN=etcd -keyout tls.key -out tls.crt ${leaf}`.split(' '), { cwd: pki });
    const env = {
      ETCD_DATA_DIR: '/var/lib/etcd',
      ETCD_LISTEN_CLIENT_URLS: 'https://0.0.0.0:2379',
      ETCD_ADVERTISE_CLIENT_URLS: 'https://etcd:2379',
      ETCD_CLIENT_CERT_AUTH: 'true',
      ETCD_CERT_FILE: '/pki/tls.crt',
      ETCD_KEY_FILE: '/pki/tls.key',
      ETCD_TRUSTED_CA_FILE: '/pki/ca.crt',
    };
    await using member = run({ env, volumes: { '/pki': pki, '/var/lib/etcd': newVolume() } });
    await member.ready();
    const tls = '--endpoints https://127.0.0.1:2379 --cacert /pki/ca.crt --cert /pki/tls.crt --key /pki/tls.key';
    await member.exec('/bin/sh', '-ec', `etcdctl get /registry --prefix --keys-only ${tls}`);
    await member.exec(HEALTH_CHECK);
  });
});

describe("in place of Bitnami's image", () => {
  const open = { ALLOW_NONE_AUTHENTICATION: 'yes' };

  test("Dynamo's single variable starts a member that other containers can reach", async () => {
    await using member = run({ env: open });
    assert.equal(await readKey(member, FROM_OUTSIDE), '');
  });

  test("APISIX's variables continue on Bitnami's volume, and another data directory is refused", async () => {
    const volumes = { '/bitnami/etcd': newVolume(1001) };
    await writeWithEtcd({ volumes, user: '1001' }, '/bitnami/etcd/data');
    await assertRefused({ volumes, env: { ...open, ETCD_DATA_DIR: '/other' } }, /but \/bitnami\/etcd\/data does/);
    const urls = { ETCD_ADVERTISE_CLIENT_URLS: 'http://etcd:2379', ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379' };
    await using member = run({ volumes, env: { ...open, ...urls, ETCD_ENABLE_V2: 'true' } });
    assert.equal(await readKey(member, FROM_OUTSIDE), 'from etcd');
    assert.match(await member.exec('etcdctl', 'member', 'list'), /http:\/\/etcd:2379/);
  });

  test("a root password protects the data, and the chart's user passes the health check with it", async () => {
    const [volume, password] = [newVolume(1001), 'a $ecret: "*"'];
    const spec = { user: '1001', volumes: { '/bitnami/etcd': volume } };
    await writeWithEtcd(spec, '/bitnami/etcd/data');
    writeFileSync(`${volume}/password`, `${password}\n`);
    const env = {
      ALLOW_NONE_AUTHENTICATION: 'no',
      ETCD_ROOT_PASSWORD_FILE: '/bitnami/etcd/password',
      ETCD_START_FROM_SNAPSHOT: 'yes',
    };
    await using member = run({ ...spec, env });
    await assert.rejects(readKey(member, FROM_OUTSIDE), /user name is empty/);
    assert.equal(await readKey(member, FROM_OUTSIDE, `--user=root:${password}`), 'from etcd');
    await member.exec(HEALTH_CHECK);
    await assert.rejects(
      member.exec('env', 'ETCD_ROOT_PASSWORD_FILE=', 'ETCD_ROOT_PASSWORD=wrong', HEALTH_CHECK),
      /authentication failed/,
    );
  });

  test("flags take precedence over Bitnami's defaults", async () => {
    const volume = newVolume();
    const flags =
      '-data-dir /bitnami/etcd/own --listen-client-urls=http://127.0.0.1:2379 --advertise-client-urls http://a:1';
    await using member = run({
      env: open,
      volumes: { '/bitnami/etcd': volume },
      command: ['/opt/bitnami/etcd/bin/etcd', ...flags.split(' ')],
    });
    await member.ready();
    assert.ok(existsSync(`${volume}/own`));
  });

  test('a mounted configuration file is read', async () => {
    const volume = newVolume();
    writeFileSync(`${volume}/etcd.yaml`, 'log-level: loud\n');
    await assertRefused({ env: open, volumes: { '/opt/bitnami/etcd/conf': volume } }, /log-level/);
  });

  test('settings that would leave the store open or empty are refused', async () => {
    await assertRefused({ env: { ALLOW_NONE_AUTHENTICATION: 'no' } }, /set ETCD_ROOT_PASSWORD/);
    await assertRefused({ env: { ...open, ETCD_CFG_CLIENT_CERT_AUTH: 'true' } }, /to ETCD_CLIENT_CERT_AUTH$/m);
    await assertRefused({ env: { ...open, ETCD_LISTEN_CLIENT_URLS_FILE: '/urls' } }, /set ETCD_LISTEN_CLIENT_URLS /);
    for (const name of ['ETCD_START_FROM_SNAPSHOT', 'ETCD_DISASTER_RECOVERY']) {
      await assertRefused(
        { env: { ...open, [name]: 'yes' }, volumes: { '/bitnami/etcd': newVolume() } },
        /etcdutl snapshot restore/,
      );
    }
  });
});

function newVolume(owner = 0): string {
  const volume = mkdtempSync(path.join(directory, 'volume-'));
  chownSync(volume, owner, 0);
  return volume;
}

function run(spec: ContainerSpec): Container {
  return new Container(compatible, { ...spec, env: { ...TIMEOUTS, ...spec.env } });
}

/** Lets the real etcd write a key to the container's volume. */
async function writeWithEtcd(spec: ContainerSpec, dataDir: string): Promise<void> {
  const programs = path.dirname(realpathSync(runCommand('sh', ['-c', 'command -v etcd']).trim()));
  await using etcd = run({
    ...spec,
    volumes: { ...spec.volumes, '/real': programs },
    command: ['/real/etcd', '--data-dir', dataDir],
  });
  await etcd.ready();
  await etcd.exec('etcdctl', 'put', 'key', 'from etcd');
  await etcd.stop();
}

async function readKey(member: Container, ...flags: readonly string[]): Promise<string> {
  await member.ready();
  return member.exec('etcdctl', 'get', 'key', '--print-value-only', ...flags);
}

async function assertRefused(spec: ContainerSpec, message: RegExp): Promise<void> {
  await using member = run(spec);
  await assert.rejects(member.ready(), { code: 'ERR_ASSERTION', actual: 1 });
  assert.equal(await member.exited, 1);
  assert.match(member.output, message);
}
