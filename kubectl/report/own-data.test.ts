import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isOwnObject, isOwnOperatorLine, maskPrefixes, ownOperatorMetrics } from './own-data.ts';

const cluster = { namespace: 'apps', name: 'demo' };

test("an object with a similar name, or with the same name and another kind, is not the cluster's", () => {
  const isOwn = (object: string) => {
    const [kind, name] = object.split('/');
    return isOwnObject({ kind, name }, 'demo', [{ kind: 'Service', name: 'demo' }]);
  };
  const own = [
    'RaftCluster/demo',
    'Service/demo',
    'Pod/demo-7',
    'Pod/demo-read-0',
    'PersistentVolumeClaim/data-demo-1',
    'Deployment/demo-log-archiver',
  ];
  const others = [
    'RaftCluster/demo-2',
    'Deployment/demo',
    'Pod/demo',
    'Pod/demo-api',
    'Pod/demo-api-0',
    'Service/demo-api',
    'PersistentVolumeClaim/data-demo-api-0',
    'PersistentVolumeClaim/demo-0',
  ];
  assert.deepEqual([...own, ...others].filter(isOwn), own);
});

test("the operator's log is limited to the cluster and to the operator itself", () => {
  const isOwn = (event: string, fields = {}) =>
    isOwnOperatorLine(`2026-01-02T03:04:05Z ${JSON.stringify({ level: 'info', event, ...fields })}`, cluster);
  assert.equal(isOwn('act', { cluster: 'apps/demo' }), true);
  assert.equal(isOwn('leading'), true);
  assert.equal(isOwn('act', { cluster: 'bank/demo' }), false);
  assert.equal(isOwn('user_step', { namespace: 'bank', user: 'teller' }), false);
});

test("the operator's metrics omit other clusters", () => {
  const own = ['# HELP leader', 'leader 1', 'condition{namespace="apps",name="demo",type="Ready"} 1'];
  const others = ['condition{namespace="bank",name="demo"} 1', 'condition{namespace="apps",name="demo-2"} 1'];
  assert.equal(ownOperatorMetrics([...own, ...others].join('\n'), cluster), own.join('\n'));
});

test("a quota's prefix is masked, also if it contains a quote", () => {
  assert.equal(
    maskPrefixes('keys{prefix="a\\"b/"} 1\nkeys{prefix="c/"} 2\nrefused{limit="x",prefix="a\\"b/"} 3'),
    'keys{prefix="(removed 1)"} 1\nkeys{prefix="(removed 2)"} 2\nrefused{limit="x",prefix="(removed 1)"} 3',
  );
});
