// @test {"releaseOnly": true}

/** Tests MinIO with its users in Quorate, as listed in docs/migration/compatible-software.md. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import { endProcess } from '../harness/end-process.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { installed } from './conda-program.ts';

type User = { readonly accessKeyId: string; readonly secretAccessKey: string };
const ROOT: User = { accessKeyId: 'root', secretAccessKey: 'root-password' };
const ANN: User = { accessKeyId: 'ann', secretAccessKey: 'ann-password' };

test('two MinIO servers share their users, also after a store outage', async (t) => {
  const minio = await installed({
    package: 'minio-server',
    version: '2024.12.18.13.15.44',
    program: 'minio',
    sha256: '2da3bf589544a59d63d6c582abfa1fb0bf1de42c29d3166651daee2d070b8f0d',
  });
  const mc = await installed({
    package: 'minio-client',
    version: '2025.08.13.08.35.41',
    program: 'mc',
    sha256: '4c9927bee626bec3ce5da4136b64b394fbdf5fc238e34cba4b5c7075ece10140',
  });
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const [member] = cluster.members;

  const start = (port: number): ChildProcess => {
    const env = {
      HOME: cluster.directory,
      MINIO_ETCD_ENDPOINTS: member!.url,
      MINIO_ROOT_USER: ROOT.accessKeyId,
      MINIO_ROOT_PASSWORD: ROOT.secretAccessKey,
      MINIO_BROWSER: 'off',
      // Otherwise the server checks the internet for updates.
      MINIO_UPDATE: 'off',
    };
    const args = ['server', `--address=127.0.0.1:${port}`, join(cluster.directory, `minio-${port}`)];
    const server = spawn(minio, args, { env, stdio: 'ignore' });
    t.after(() => endProcess(server));
    return server;
  };
  const administrate = (port: number, ...args: string[]) => {
    const server = `http://${ROOT.accessKeyId}:${ROOT.secretAccessKey}@127.0.0.1:${port}`;
    return promisify(execFile)(mc, ['--quiet', 'admin', ...args], {
      env: { HOME: cluster.directory, MC_HOST_minio: server },
    });
  };

  const first = await freePorts(2);
  const second = first + 1;
  start(first);
  const restarted = start(second);
  await untilReported('welcome', ROOT, first);
  await untilReported('welcome', ROOT, second);
  await administrate(first, 'user', 'add', 'minio', ANN.accessKeyId, ANN.secretAccessKey);
  await administrate(first, 'policy', 'attach', 'minio', 'readwrite', '--user', ANN.accessKeyId);
  await untilReported('welcome', ANN, second);

  await cluster.kill(member!);
  assert.equal(await responseTo(ANN, second), 'welcome');
  cluster.restart(member!);
  await cluster.leader();
  await endProcess(restarted);
  start(second);
  await untilReported('welcome', ANN, second);
  await administrate(second, 'user', 'remove', 'minio', ANN.accessKeyId);
  await untilReported('InvalidAccessKeyId', ANN, first);
});

/** Waits until the server on this port gives the user this response. */
async function untilReported(response: string, user: User, port: number): Promise<void> {
  await until(`${response} for ${user.accessKeyId}`, async () =>
    (await responseTo(user, port)) === response ? true : null,
  );
}

/** @returns `welcome` if the server lists its buckets for the user, else the name of the error */
async function responseTo(user: User, port: number): Promise<string> {
  const endpoint = `http://127.0.0.1:${port}`;
  const client = new S3Client({ endpoint, region: 'us-east-1', credentials: user, maxAttempts: 1 });
  try {
    await client.send(new ListBucketsCommand());
    return 'welcome';
  } catch (error) {
    return (error as Error).name;
  } finally {
    client.destroy();
  }
}
