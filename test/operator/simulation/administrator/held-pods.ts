import assert from 'node:assert/strict';
import { memberPods } from '../pods.ts';
import { NAMESPACE } from '../stored-cluster.ts';
import { type AdminStage, LONG_MS } from './stage.ts';

/** Another controller's finalizer keeps all pods but one terminating on their healthy nodes. */
export async function holdPods({ store, cluster, checker, trace, pick, settleUnattended }: AdminStage): Promise<void> {
  const names = memberPods(store).map(({ metadata }) => metadata.name);
  const spared = names.length > 1 ? pick(names) : null;
  const held = names.filter((name) => name !== spared);
  checker.guard(store.list('PersistentVolumeClaim'), 'only a finalizer holds the pods');
  trace.push(`a finalizer holds ${held.join(', ')}`);
  for (const name of held) {
    store.patch('Pod', NAMESPACE, name, { metadata: { finalizers: ['example.com/held'] } });
    store.delete('Pod', NAMESPACE, name);
  }
  await settleUnattended();
  await settleUnattended(LONG_MS);
  assert.match(cluster.status().plan!.blockers.join(), /is still terminating/);
  for (const name of held) store.patch('Pod', NAMESPACE, name, { metadata: { finalizers: [] } });
}
