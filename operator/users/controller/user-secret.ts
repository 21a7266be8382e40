/** The Secret of a RaftUser. The RaftUser owns it, so Kubernetes deletes both together. */
import { labels, userSecret } from '../../api/names.ts';
import { apiVersion, type RaftCluster } from '../../api/types.ts';
import { type RaftUserSpec, userKindName } from '../../api/user.ts';
import type { Secret } from '../../kube/kinds.ts';
import { type ChildMeta, clusterLabels } from '../../resources/child-meta.ts';
import { secretMetadata } from '../../resources/user-metadata.ts';

type SecretOwner = {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly spec: RaftUserSpec;
};

export function userSecretMeta(cluster: RaftCluster, { namespace, name, uid, spec }: SecretOwner): ChildMeta {
  const home = cluster.metadata.namespace;
  // A Secret in another namespace belongs to another team. An annotation could make a controller copy it elsewhere.
  const template = secretMetadata(namespace === home ? cluster.spec.commonMetadata : {}, spec.secretTemplate);
  return {
    name: userSecret(name, spec.secretName),
    namespace,
    labels: {
      ...template.labels,
      ...clusterLabels(cluster),
      ...(namespace === home ? {} : { [labels.clusterNamespace]: home }),
    },
    annotations: template.annotations,
    ownerReferences: [{ apiVersion, kind: userKindName, name, uid, controller: true, blockOwnerDeletion: false }],
  };
}

export function encodeSecretData(texts: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, Buffer.from(text).toString('base64')]));
}

export function decodeSecretData({ data = {} }: Secret): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8')]),
  );
}
