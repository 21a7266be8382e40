/**
 * Runs the quick start and the Compose example of docs/guides/docker.md, and a new user's likely mistakes. The tests
 * pull no image, so they leave out `docker build` and `docker push`.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { after, test } from 'node:test';
import { linesOf, root, subsectionsOf } from '../docs/console-lines.ts';
import { until } from '../harness/until.ts';
import { provideImage } from './engine.ts';
import { PAGE, Project } from './project.ts';

const quickStart = linesOf(PAGE, 'Run one member');

const image = await provideImage('default');
after(() => image[Symbol.asyncDispose]());

/** Checks the page, the event stream and a write, as a browser at this origin requests them. */
async function assertServesConsole(project: Project, origin: string): Promise<void> {
  const curl = `curl --silent --show-error --fail --user-agent Mozilla/5.0 --header 'Origin: ${origin}'`;
  assert.match(await project.run(`${curl} --location ${origin}/ui`), /<html/);
  const view = await project.run(`grep -m 1 is_self < <(${curl} --no-buffer ${origin}/v1/events 2>/dev/null)`);
  assert.match(view, /"role":"Leader"/);
  await project.run(`${curl} --request PUT --data 1 ${origin}/v1/kv/console`);
}

test('the quick start works', async (t) => {
  const project = await Project.create(t, image);
  for (const line of quickStart) {
    await project.follow(line);
    const origin = /^curl .* (http:\/\/[^/]+)/.exec(line.text)?.[1];
    if (origin !== undefined) await assertServesConsole(project, origin);
    if (!line.text.includes('snapshot restore')) continue;
    await assert.rejects(
      project.run('docker run --rm -v my-quorate-restored:/data quorate:dev node --bootstrap-expect 1'),
      /start with --name m1 --data-dir \/data\/restored\/m1/,
    );
  }
});

test('without flags, the member and the client point to the listen address', async (t) => {
  const project = await Project.create(t, image);
  await project.run('docker run --detach --name my-quorate -p 127.0.0.1:2379:2379 quorate:dev');
  const [advice] = await until(async () => /no data: .*/.exec(await project.run('docker logs my-quorate 2>&1')));
  const startsMember = quickStart.find(({ text }) => text.startsWith('docker run '))!;
  for (const flag of startsMember.text.split(' node ')[1]!.split(/ (?=--)/)) assert.ok(advice.includes(flag), advice);
  await assert.rejects(
    project.run(`${root}/bin/quorate get greeting --endpoints 127.0.0.1:2379`),
    /published port has no listener/,
  );
});

test('the Compose example works', async (t) => {
  const project = await Project.create(t, image);
  for (const subsection of subsectionsOf(PAGE, 'Run three members with Compose')) {
    // A user may go straight to any subsection, so it gets neither the file nor the images of an earlier one.
    project.write('compose.yaml', readFileSync(path.join(root, 'examples/machines/compose.yaml'), 'utf8'));
    for (const line of subsection) await project.follow(line);
    if (subsection.some(({ text }) => text.includes('until docker compose exec'))) await checkUpgraded(project);
    await project.removeImagesOf(subsection);
  }
});

async function checkUpgraded(project: Project): Promise<void> {
  assert.match(await project.run("docker compose ps --format '{{.Image}}'"), /^(?:\S+:next\n){3}$/);

  // Docker assigns the IP addresses in the order of the starts. After its restart, m1 has never heard from m3.
  await project.run('docker compose stop && docker compose start m2 && docker compose start m1');
  await project.run('docker compose exec m1 quorate get greeting --timeout 1m');
  await assert.rejects(project.run('docker compose exec m1 quorate status'), /\nm1 .*\nm2 .*\nm3 .* no: /);
}

test('Compose accepts the monitoring example, whose other images the tests do not have', async (t) => {
  const project = await Project.create(t, image);
  const services = await project.run(
    `docker compose --file ${root}/examples/monitoring/compose.yaml config --services`,
  );
  assert.deepEqual(services.trim().split('\n').sort(), ['grafana', 'm1', 'm2', 'm3', 'prometheus']);
});
