// @test {"needs": ["docker", "curl", "binutils", "go"], "releaseOnly": true}

/** Runs the manual's examples for the etcd-compatible image. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { linesOf, root } from '../docs/console-lines.ts';
import { until } from '../harness/until.ts';
import { provideImage } from './engine.ts';
import { PAGE, Project } from './project.ts';

/** Not devDependencies, because every checkout would install their many packages for one test. */
const TESTCONTAINERS = ['@testcontainers/etcd@12.1.0', 'testcontainers@12.1.0'];

const image = await provideImage('etcd');
after(() => image[Symbol.asyncDispose]());

function firstBlockOf(page: string, language: string): string {
  return readFileSync(path.join(root, page), 'utf8').split(`\`\`\`${language}\n`)[1]!.split('```')[0]!;
}

/** Gives the image the name that it has in a registry. */
async function pushImage(project: Project): Promise<void> {
  for (const line of linesOf(PAGE, 'Run a CI service container')) await project.follow(line);
}

test('the CI service becomes healthy, and serves the host', async (t) => {
  const project = await Project.create(t, image);
  await pushImage(project);
  const { image: name, env, ports, options } = parse(firstBlockOf(PAGE, 'yaml')).services.quorate;
  const variables = Object.entries(env).map((variable) => `--env ${variable.join('=')}`);
  await project.run(`docker run --detach --name my-quorate -p ${ports[0]} ${variables.join(' ')} ${options} ${name}`);
  await until(
    async () => (await project.run("docker inspect --format '{{.State.Health.Status}}' my-quorate")) === 'healthy\n',
  );
  await project.run(
    'curl --silent --show-error --fail --request PUT --data hello http://127.0.0.1:2379/v1/kv/greeting',
  );
});

test("Testcontainers' etcd module starts a member", async (t) => {
  const project = await Project.create(t, image);
  await promisify(execFile)('npm', ['install', '--ignore-scripts', '--prefix', project.directory, ...TESTCONTAINERS]);
  project.write('example.mjs', firstBlockOf(PAGE, 'js'));
  // Ryuk is an image that would have to be pulled.
  const settings = 'TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1';
  assert.equal(await project.run(`${settings} ${process.execPath} example.mjs`), 'hello\n');
});

test("the Compose service for Bitnami's users keeps its data", async (t) => {
  const project = await Project.create(t, image);
  await pushImage(project);
  project.write(
    'compose.yaml',
    `${firstBlockOf('docs/migration/from-bitnami.md', 'yaml')}volumes: { etcd_data: {} }\n`,
  );
  await project.run('docker compose up -d && docker compose exec etcd quorate put greeting hello --timeout 1m');
  await project.run('docker compose stop && docker compose up -d --force-recreate');
  assert.equal(await project.run('docker compose exec etcd quorate get greeting --timeout 1m'), 'hello');
});

test("a member does not start empty beside data in the default image's working directory", async (t) => {
  const project = await Project.create(t, image);
  const volume = '-v my-quorate-data:/data localhost/quorate:test-etcd';
  await project.run(`docker run --detach --name my-quorate --workdir /data ${volume}`);
  await project.run('docker exec my-quorate quorate put greeting hello --timeout 1m && docker stop my-quorate');
  await assert.rejects(project.run(`docker run --rm ${volume}`), /set --data-dir to \/data\/default\.etcd/);
});
