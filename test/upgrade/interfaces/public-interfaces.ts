/** Lists a tree's public interface for programs, scripts, manifests and dashboards, one line per item. */
import { globSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Registry } from 'prom-client';
import { parse } from 'yaml';
import { commandsOf } from './commands.ts';
import { schemaFields } from './schema-fields.ts';

export const offers: Readonly<Record<string, (tree: string) => Promise<readonly string[]>>> = {
  'a command, flag or variable': commandsOf,
  'a setting of the file that --config names': settingsOf,
  'a call of the HTTP API': callsOf,
  'a code of the API': codesOf,
  'a metric or a label of it': metricsOf,
  'a field or value of a CRD': crdFieldsOf,
  'a value of the chart': chartValuesOf,
  'a way to import or run the package': packageEntriesOf,
};

async function settingsOf(tree: string): Promise<readonly string[]> {
  const { settingNames, aboutSetting } = await load<{
    settingNames: readonly string[];
    aboutSetting: (name: string) => { flag: string };
  }>(tree, 'node/config/settings.ts');
  return settingNames.map((name) => aboutSetting(name).flag);
}

async function callsOf(tree: string): Promise<readonly string[]> {
  const { routes } = await load<{ routes: readonly { path: string; methods: object }[] }>(
    tree,
    'node/http-api/routes.ts',
  );
  return routes.flatMap(({ path, methods }) => Object.keys(methods).map((method) => `${method} ${path}`));
}

/** The codes that programs compare: error codes and parked reasons. */
async function codesOf(tree: string): Promise<readonly string[]> {
  const files = globSync('client/api/*.ts', { cwd: tree });
  const types = (await Promise.all(files.map((file) => readFile(join(tree, file), 'utf8')))).join('\n');
  const lists = [...types.matchAll(/^export type (?:ApiErrorCode|ParkedReason) =([^;]+)/gm)];
  return lists.flatMap(([, list]) => [...list!.matchAll(/'(\w+)'/g)].map(([, code]) => code!));
}

async function metricsOf(tree: string): Promise<readonly string[]> {
  type Create = () => { readonly registry: Registry };
  const { createMetrics } = await load<{ createMetrics: Create }>(tree, 'node/metrics/metrics.ts');
  const { createOperatorMetrics } = await load<{ createOperatorMetrics: Create }>(
    tree,
    'operator/telemetry/metrics.ts',
  );
  return [createMetrics(), createOperatorMetrics()].flatMap(({ registry }) =>
    registry.getMetricsAsArray().flatMap((metric) => {
      const { name, type, labelNames = [] } = metric as typeof metric & { labelNames?: readonly string[] };
      return [`${name} (${type})`, ...labelNames.map((label) => `${name}{${label}}`)];
    }),
  );
}

async function crdFieldsOf(tree: string): Promise<readonly string[]> {
  const fields = globSync('crds/*.yaml', { cwd: tree }).map((file) => fieldsOfCrd(join(tree, file)));
  return (await Promise.all(fields)).flat();
}

async function fieldsOfCrd(file: string): Promise<readonly string[]> {
  const { spec } = parse(await readFile(file, 'utf8'));
  const { plural, shortNames = [], categories = [] } = spec.names;
  return [
    ...[plural, ...shortNames, ...categories].map((name) => `kubectl get ${name}`),
    ...spec.versions.flatMap((version: { name: string; schema: { openAPIV3Schema: object } }) =>
      schemaFields(`${plural}.${spec.group}/${version.name}`, version.schema.openAPIV3Schema),
    ),
  ];
}

async function chartValuesOf(tree: string): Promise<readonly string[]> {
  return schemaFields('values', JSON.parse(await readFile(join(tree, 'charts/quorate/values.schema.json'), 'utf8')));
}

async function packageEntriesOf(tree: string): Promise<readonly string[]> {
  const { name, exports, bin } = JSON.parse(await readFile(join(tree, 'package.json'), 'utf8'));
  return [...Object.keys(exports).map((path) => path.replace('.', name)), ...Object.keys(bin)];
}

async function load<Module>(tree: string, file: string): Promise<Module> {
  return (await import(pathToFileURL(join(tree, file)).href)) as Module;
}
