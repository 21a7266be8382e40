import { type Instance, isEmpty } from './cluster-view.ts';
import { whyUnresponsive } from './pod-diagnosis.ts';

export function importState(instance: Instance): string {
  const { name, pod, isOpening } = instance;
  if (isEmpty(instance)) {
    return `${name} found no etcd data: check spec.bootstrap.etcd.dataDirectory`;
  }
  if (isOpening) return `${name} is importing or waiting for other members: see its log`;
  if (pod?.exitMessage === undefined) return whyUnresponsive(instance);
  const field = pod.lacksFileAccess ? 'spec.podSecurityContext' : 'spec.bootstrap.etcd.dataDirectory';
  return `${name} exited (check ${field}): ${pod.exitMessage}`;
}
