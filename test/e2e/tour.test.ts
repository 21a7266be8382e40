// @test {"needs": ["kubernetes", "kubectl", "helm", "upgrade-image"], "runsAlone": true, "releaseOnly": true}

/**
 * Runs docs/getting-started/kubernetes.md line by line. The docker and kind commands are skipped, because the test
 * cluster already exists and has the images. Two CRDs replace kube-prometheus-stack, so the Grafana commands are skipped too.
 */
import assert from 'node:assert/strict';
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { assertPrints, linesOf, root } from '../docs/console-lines.ts';
import { Shell } from '../docs/shell.ts';
import { type Environment, e2eSetting, readEnvironment } from './environment.ts';
import { command } from './kubectl.ts';
import { installOperator } from './operator.ts';
import { useNamespace } from './raft-cluster.ts';

const NAMESPACE = 'quorate-tour';
const PROMETHEUS_CRDS = 'test/e2e/prometheus-crds.yaml';
const LINE_TIMEOUT_MS = 600_000;

test('the Kubernetes tutorial works', async (t) => {
  const environment = readEnvironment();
  const upgradeImage = e2eSetting('UPGRADE_IMAGE');
  const shell = await openShell(t, environment);
  const lines = linesOf('docs/getting-started/kubernetes.md');
  for (const part of ['docker build', 'helm', 'apply', 'scale', 'delete pod', 'drain', 'metrics', 'uninstall']) {
    assert.ok(
      lines.some(({ text }) => text.includes(part)),
      `the tour has no line with '${part}'`,
    );
  }
  for (const line of lines) {
    if (/^(docker|kind) |monitoring-grafana/.test(line.text)) continue;
    assertPrints(line, await shell.run(exchanged(line.text, environment.image, upgradeImage)));
  }
});

test('the API server accepts the examples', async (t) => {
  const cluster = await useNamespace(t);
  // The cert-manager CRDs are not installed here. test/crd/cert-manager.test.ts applies that example.
  const files = globSync('examples/kubernetes/*.yaml', { cwd: root }).filter((file) => !file.includes('cert-manager'));
  assert.ok(files.length >= 2);
  for (const file of files) {
    await cluster.kubectl.run(['apply', '--dry-run=server', '--validate=strict', '-f', path.join(root, file)]);
  }
});

function exchanged(line: string, image: string, nextImage: string): string {
  if (line.includes('kube-prometheus-stack')) {
    return `kubectl apply -f ${PROMETHEUS_CRDS} && kubectl wait -f ${PROMETHEUS_CRDS} --for=condition=Established`;
  }
  return line
    .replace('--set image.tag=dev', valuesOf(image))
    .replace('--set image.tag=next', valuesOf(nextImage))
    .replaceAll('quorate:next', nextImage);
}

function valuesOf(image: string): string {
  const separator = image.lastIndexOf(':');
  return `--set-string image.repository=${image.slice(0, separator)},image.tag=${image.slice(separator + 1)}`;
}

/** Opens a shell with a copy of the kubeconfig, because the tutorial modifies it. */
async function openShell(t: TestContext, { context, image }: Environment): Promise<Shell> {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-tour-'));
  const kubeconfig = path.join(directory, 'kubeconfig');
  writeFileSync(kubeconfig, await command('kubectl', ['--context', context, 'config', 'view', '--raw', '--minify']));
  const env = { ...process.env, KUBECONFIG: kubeconfig };
  const shell = new Shell({ cwd: root, env, timeoutMs: LINE_TIMEOUT_MS, variables: path.join(directory, 'variables') });
  const clear = `kubectl --context ${context} delete namespace ${NAMESPACE} --ignore-not-found`;
  await shell.run(clear);
  // Wait until other tests' writer pods are gone, because a drain refuses to evict a pod without a controller.
  await shell.run(
    'for it in $(kubectl get namespaces -o name | grep /quorate-e2e-); do kubectl wait "$it" --for=delete --timeout=3m; done',
  );
  t.after(async () => {
    await shell.run('for node in $(kubectl get nodes --output name); do kubectl uncordon "$node"; done');
    // After a failure, the release still has objects of these CRDs.
    await shell.run('helm uninstall quorate --namespace quorate-system --ignore-not-found --wait');
    await shell.run(`kubectl delete -f ${PROMETHEUS_CRDS} --ignore-not-found`);
    // Reinstall the operator, which the tutorial uninstalls.
    await installOperator(context, image);
    await shell.run(clear);
    rmSync(directory, { recursive: true });
  });
  return shell;
}
