/** Tests what the chart renders, which values it rejects, and that the checked-in manifests match it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Command } from 'commander';
import { parse } from 'yaml';
import { addOperatorSettings, operatorFlags, parseOperatorConfig } from '../../operator/config.ts';
import { CHART, helm, type Manifest, only, render } from './helm.ts';

const everything = ['metrics.podMonitor.enabled=true', 'prometheusRule.enabled=true', 'dashboards.enabled=true'];

describe('the chart', () => {
  test('passes lint with any optional features enabled', () => {
    for (const values of [[], everything, [...everything, 'scope=Namespace', 'rbac.nodes=false', 'replicas=1']]) {
      const { status, output } = helm('lint', values);
      assert.equal(status, 0, output);
    }
  });

  test('renders the CRDs in crds/, and protects them from uninstalling and pruning', () => {
    const made = render().filter(({ kind }) => kind === 'CustomResourceDefinition');
    const directory = fileURLToPath(new URL('../../crds/', import.meta.url));
    const files = readdirSync(directory).map((file) => parse(readFileSync(`${directory}${file}`, 'utf8')) as Manifest);
    assert.equal(made.length, files.length);
    for (const { metadata: original, ...expected } of files) {
      const { metadata, ...content } = made.find(({ metadata: { name } }) => name === original.name)!;
      assert.deepEqual(content, expected);
      assert.equal(metadata.annotations?.['helm.sh/resource-policy'], 'keep');
      assert.equal(metadata.annotations?.['argocd.argoproj.io/sync-options'], 'Prune=false,Delete=false');
      assert.equal(metadata.annotations?.['kustomize.toolkit.fluxcd.io/prune'], 'disabled');
      assert.deepEqual(metadata, original);
    }
    assert.equal(render('crds.install=false').filter(({ kind }) => kind === 'CustomResourceDefinition').length, 0);
  });

  test('adds commonLabels to every object and pod, and changes nothing else', () => {
    const labeled = render(...everything, 'commonLabels.team=db', 'commonLabels.app\\.kubernetes\\.io/name=other');
    const expected = render(...everything);
    for (const { metadata } of [...expected, only(expected, 'Deployment')['spec'].template])
      metadata.labels = { ...metadata.labels, team: 'db' };
    assert.deepEqual(labeled, expected);
  });

  test("prefers an object's own labels to commonLabels, without a duplicate key", () => {
    const own = ['podLabels', 'metrics.podMonitor.labels', 'prometheusRule.labels', 'dashboards.labels'];
    const { output } = helm('template', [
      ...everything,
      'commonLabels.team=db',
      ...own.map((key) => `${key}.team=own`),
    ]);
    const manifests = output.split(/^---$/m).flatMap((document) => (parse(document) as Manifest | null) ?? []);
    const monitoring = manifests.filter(({ kind }) => ['PodMonitor', 'PrometheusRule', 'ConfigMap'].includes(kind));
    for (const { metadata } of [...monitoring, only(manifests, 'Deployment')['spec'].template])
      assert.equal(metadata.labels.team, 'own');
  });

  test('runs two operator replicas under the restricted Pod Security Standard, with valid flags', () => {
    const { spec } = only(render(), 'Deployment');
    assert.equal(spec.replicas, 2);
    const pod = spec.template.spec;
    assert.equal(pod.securityContext.runAsNonRoot, true);
    assert.equal(pod.securityContext.seccompProfile.type, 'RuntimeDefault');
    const [container] = pod.containers;
    assert.deepEqual(container.securityContext, {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    });
    assert.equal(container.livenessProbe.httpGet.path, '/livez');
    assert.equal(container.readinessProbe.httpGet.path, '/readyz');

    const config = operatorConfig(container.args);
    assert.equal(config.image, container.image);
    assert.equal(config.namespace, null);
    assert.equal(config.listen, `[::]:${container.ports[0].containerPort}`);
  });

  test('can leave the user and group IDs to the platform', () => {
    const idsWith = (...values: string[]) => {
      const { runAsUser, runAsGroup, runAsNonRoot } = only(render(...values), 'Deployment').spec.template.spec
        .securityContext;
      return [runAsUser, runAsGroup, runAsNonRoot];
    };
    assert.deepEqual(idsWith(), [65532, 65532, true]);
    assert.deepEqual(idsWith('omitUserIDs=true'), [undefined, undefined, true]);
  });

  test('watches only its own namespace with scope=Namespace, and has no permissions elsewhere', () => {
    const manifests = render('scope=Namespace');
    const [container] = only(manifests, 'Deployment').spec.template.spec.containers;
    assert.equal(operatorConfig(container.args).namespace, 'quorate-system');
    const { rules } = only(manifests, 'ClusterRole');
    assert.deepEqual(
      rules.map(({ resources, verbs }: Rule) => [resources, verbs]),
      [
        [['nodes'], ['get', 'list', 'watch']],
        [['persistentvolumes'], ['list', 'watch']],
        [['storageclasses'], ['list', 'watch']],
      ],
    );
    const withoutNodes = render('scope=Namespace', 'rbac.nodes=false');
    assert.equal(withoutNodes.filter(({ kind }) => kind.startsWith('ClusterRole')).length, 0);
  });

  test('grants the same permissions in namespace scope as in cluster scope', () => {
    const namespaced = only(render('scope=Namespace'), 'Role').rules as Rule[];
    const ofAll = render();
    const clusterWide = ofAll.find(
      ({ kind, metadata }) => kind === 'ClusterRole' && metadata.name.endsWith('-operator'),
    );
    for (const rule of namespaced) {
      const own = only(ofAll, 'Role').rules as Rule[];
      const granted = [...(clusterWide!.rules as Rule[]), ...own].map((one) => JSON.stringify(one));
      assert.ok(granted.includes(JSON.stringify(rule)), JSON.stringify(rule));
    }
  });

  test('creates a PodDisruptionBudget only for more than one replica', () => {
    assert.equal(only(render(), 'PodDisruptionBudget').spec.maxUnavailable, 1);
    assert.equal(render('replicas=1').filter(({ kind }) => kind === 'PodDisruptionBudget').length, 0);
  });

  test('includes the checked-in dashboards, labeled for the Grafana sidecar', () => {
    const maps = render('dashboards.enabled=true').filter(({ kind }) => kind === 'ConfigMap');
    assert.equal(maps.length, 2);
    for (const { metadata, data } of maps) {
      assert.equal(metadata.labels?.['grafana_dashboard'], '1');
      const [[name, content]] = Object.entries(data as Record<string, string>) as [[string, string]];
      const file = `${CHART}/files/dashboards/${name.replace('quorate-', '')}`;
      assert.deepEqual(JSON.parse(content), JSON.parse(readFileSync(file, { encoding: 'utf8' })));
    }
  });

  test("links the dashboards' panels to their runbooks if the base URL is set", () => {
    const text = JSON.stringify(render('dashboards.enabled=true', 'prometheusRule.runbooks=https://example.com/r/'));
    assert.ok(text.includes('Runbook: [QuorateNoLeader](https://example.com/r/availability.md#quoratenoleader)'));
    assert.ok(!text.includes('docs/runbooks/'));
  });

  test('renders when any optional value is removed', () => {
    const without = render('dashboards.enabled=true', 'dashboards.labels.grafana_dashboard=null', 'resources=null');
    assert.equal(without.filter(({ kind }) => kind === 'ConfigMap').length, 2);
  });

  test("includes the operator's alerts, and optionally the members' alerts and runbook URLs", () => {
    const alerts = (...values: string[]): AlertRule[] =>
      only(render('prometheusRule.enabled=true', ...values), 'PrometheusRule').spec.groups.flatMap(
        ({ rules }: { rules: AlertRule[] }) => rules,
      );
    const count = (of: string): number => readdirSync(`${CHART}/files/alerts/${of}`).length;
    assert.equal(alerts().length, count('operator'));
    const all = alerts('prometheusRule.members=true', 'prometheusRule.runbooks=https://docs.example/runbooks/');
    assert.equal(all.length, count('operator') + count('members'));
    // The operator is told when the chart includes the members' alerts, so that it does not also create them per
    // cluster.
    const knowsOf = (...values: string[]): boolean =>
      operatorConfig(only(render(...values), 'Deployment').spec.template.spec.containers[0].args).chartAlerts;
    assert.equal(knowsOf('prometheusRule.enabled=true', 'prometheusRule.members=true'), true);
    assert.equal(knowsOf('prometheusRule.enabled=true'), false);
    assert.equal(knowsOf('prometheusRule.members=true'), false);
    for (const { alert, annotations } of all) {
      assert.match(
        annotations['runbook_url']!,
        new RegExp(`^https://docs.example/runbooks/[a-z-]+\\.md#${alert.toLowerCase()}$`),
      );
    }
  });

  test('rejects unknown and invalid values', () => {
    const wrong = [
      'replica=3',
      'replicas=0',
      'scope=cluster',
      'image.digest=latest',
      'image.tag=a b',
      'logLevel=verbose',
      'rbac.secrets=true',
      'metrics.podMonitor.interval=often',
      'prometheusRule.runbooks=docs',
      'tolerations.key=x',
      'affinity.nodeAffinty.x=y',
      'serviceAccount.create=yes please',
      // The first two are the chart's selector labels. The last two are required values.
      'podLabels.app\\.kubernetes\\.io/name=x',
      'dashboards.labels.helm\\.sh/chart=x',
      'image=null',
      'metrics.service=null',
    ];
    for (const value of wrong) {
      const { status, output } = helm('template', [value]);
      assert.notEqual(status, 0, `${value} is taken`);
      assert.match(output, /values don't meet the specifications|additional properties|schema/i, value);
    }
  });

  test('accepts the values that Helm passes to a subchart', () => {
    // `condition: quorate.enabled` in the parent's Chart.yaml reaches this chart as a value.
    const { status, output } = helm('template', ['enabled=true', 'global.imageRegistry=x']);
    assert.equal(status, 0, output);
  });

  test('the schema covers every value in values.yaml, including nested ones', () => {
    const read = (file: string): string => readFileSync(`${CHART}/${file}`, { encoding: 'utf8' });
    assertClosed(parse(read('values.yaml')), JSON.parse(read('values.schema.json')), '');
  });

  test('renders deploy/operator.yaml, and contains the CRDs in crds/', () => {
    const { status, stderr } = spawnSync(process.execPath, ['tools/manifests.ts', '--check'], {
      cwd: fileURLToPath(new URL('../..', import.meta.url)),
      encoding: 'utf8',
    });
    assert.equal(status, 0, `${stderr}npm run manifests mends it`);
  });
});

type Rule = { readonly apiGroups: string[]; readonly resources: string[]; readonly verbs: string[] };
type AlertRule = { readonly alert: string; readonly annotations: Readonly<Record<string, string>> };
type Schema = { readonly properties?: Record<string, Schema>; readonly additionalProperties?: unknown };

function operatorConfig(args: readonly string[]): ReturnType<typeof parseOperatorConfig> {
  const [first, ...flags] = args;
  assert.equal(first, 'operator');
  const command = addOperatorSettings(new Command('operator')).exitOverride();
  command.parse(flags, { from: 'user' });
  return parseOperatorConfig(operatorFlags(command), {});
}

function assertClosed(values: unknown, schema: Schema, path: string): void {
  if (typeof values !== 'object' || values === null || Array.isArray(values) || schema.properties === undefined) return;
  assert.equal(schema.additionalProperties, false, `${path || 'values'} takes anything`);
  for (const [name, value] of Object.entries(values)) {
    const property: Schema | undefined = schema.properties[name];
    assert.ok(property, `${path}${name} is not in the schema`);
    assertClosed(value, property, `${path}${name}.`);
  }
}
