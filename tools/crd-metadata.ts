/** The metadata that all CRDs share. */
import { argoCdProtection } from '../operator/api/names.ts';
import { group } from '../operator/api/types.ts';

/** Deleting a CRD deletes every object of its kind, so Helm, Argo CD and Flux must neither prune nor uninstall it. */
export function crdMetadata(plural: string): { readonly name: string; readonly annotations: Record<string, string> } {
  return {
    name: `${plural}.${group}`,
    annotations: {
      'helm.sh/resource-policy': 'keep',
      ...argoCdProtection,
      'kustomize.toolkit.fluxcd.io/prune': 'disabled',
    },
  };
}
