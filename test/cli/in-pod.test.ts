/** The runbooks' commands must work in a member's pod with only what the operator provides there. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { glob, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { paths } from '../../operator/resources/member-arguments.ts';
import { podTemplate } from '../../operator/resources/pod-template.ts';
import { clusterOf, desired } from '../../operator/resources/testing/specs.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { run, start } from './testing/program.ts';

const RUNBOOKS = path.join(import.meta.dirname, '../../docs/runbooks');
const CHANGES_CLUSTER = /^(?:alarm disarm|compact|limit set|member remove|transfer-leader) /;

test("the runbooks' commands work when client certificates are required", (t) => checkCommands(t, { hasTls: true }));

// A client certificate grants admin access, so only this test notices a missing --token-file.
test("the runbooks' commands work without client TLS", (t) => checkCommands(t, { hasTls: false }));

async function checkCommands(t: TestContext, { hasTls }: { readonly hasTls: boolean }): Promise<void> {
  const files = makeTlsPaths(t);
  await issue(await makeCa('quorate test'), files, ['localhost', '127.0.0.1']);
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  const tokenFile = path.join(directory.path, 'token');
  await writeFile(tokenFile, 'the-admin-token-of-this-test');
  const tlsFlags = [
    `--client-tls-cert=${files.certPath}`,
    `--client-tls-key=${files.keyPath}`,
    `--client-tls-ca=${files.caPath}`,
    '--client-tls-require-client-cert',
  ];
  await using _member = start([
    'node',
    '--name=db-0',
    `--data-dir=${directory.path}/data`,
    `--listen-client=127.0.0.1:${port}`,
    `--listen-peer=127.0.0.1:${port + 1}`,
    '--bootstrap-expect=1',
    `--admin-token-file=${tokenFile}`,
    ...(hasTls ? tlsFlags : []),
  ]);
  const inPod: Readonly<Record<string, string>> = {
    [`${paths.clientTls}/ca.crt`]: files.caPath,
    [`${paths.clientTls}/tls.crt`]: files.certPath,
    [`${paths.clientTls}/tls.key`]: files.keyPath,
    [`${paths.adminToken}/token`]: tokenFile,
    PREFIX: 'db-0/',
    'http://localhost:2379': `http://localhost:${port}`,
    'https://localhost:2379': `https://localhost:${port}`,
  };
  const cluster = clusterOf(
    hasTls ? { tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required' } } } : {},
  );
  const variables = podTemplate(cluster, desired, 'Voters').spec!.containers[0]!.env!;
  const env = Object.fromEntries(
    variables.flatMap(({ name, value = '' }) => (value in inPod ? [[name, inPod[value]!]] : [])),
  );
  const formed = await run(['put', 'db-0/a', '1', '--timeout=60s'], { env });
  assert.equal(formed.code, 0, formed.stderr);
  const limited = await run(['limit', 'set', 'db-0/', '--keys=10', '--token-file', tokenFile], { env });
  assert.equal(limited.code, 0, limited.stderr);
  const granted = await run(['lease', 'grant', '3600', '--id', '4711'], { env });
  assert.equal(granted.code, 0, granted.stderr);

  const commands = await readDiagnosticCommands();
  assert.ok(commands.size > 1);
  for (const command of commands) {
    const { code, stdout, stderr } = await run(
      command.split(' ').map((word) => inPod[word] ?? word),
      { env },
    );
    assert.equal(code, 0, command);
    assert.match(stderr, command === 'status' ? /^\nrevision 2\nversion \S+: db-0\ncache .*: db-0\n$/ : /^$/, command);
    assert.match(stdout, command.startsWith('lease ') ? /^4711 /m : /db-0/, command);
    // Scripts treat each line after the header as a member.
    if (command === 'status') assert.match(stdout, /^.+\n.*db-0.*\n$/);
  }
}

async function readDiagnosticCommands(): Promise<ReadonlySet<string>> {
  const commands = new Set<string>();
  for await (const page of glob('*.md', { cwd: RUNBOOKS })) {
    const text = readFileSync(path.join(RUNBOOKS, page), 'utf8');
    for (const [, command] of text.matchAll(/exec POD -- quorate (.+)$/gm)) {
      if (!CHANGES_CLUSTER.test(command!)) commands.add(command!);
    }
  }
  return commands;
}
