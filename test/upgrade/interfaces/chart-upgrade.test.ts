/**
 * Tests the current chart with the values that `helm upgrade --reuse-values` keeps: a release's defaults, without any
 * newer values.
 */
import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { lastRelease } from '../../../tools/release/releases.ts';
import { CHART, helm } from '../../chart/helm.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { releasedTree } from '../released-tree.ts';

test(`the chart accepts the reused values of ${lastRelease.version}`, async () => {
  await using chart = await temporaryDirectory();
  await cp(CHART, chart.path, { recursive: true });
  await cp(join(await releasedTree(lastRelease), 'charts/quorate/values.yaml'), join(chart.path, 'values.yaml'));
  const { status, output } = helm('template', [], chart.path);
  assert.equal(status, 0, output);
});
