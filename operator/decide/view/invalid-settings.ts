/** Decides what an error in `spec.config.settings` says about the new template. */
import type { ClusterView } from './cluster-view.ts';
import { findProvenTemplate, isServing } from './proven-template.ts';

/** The error, unless members have shown that their image accepts or ignores the settings. */
export function findSuspectSettings(view: ClusterView): string | null {
  const { settingsError, templateHashes } = view.observed;
  if (settingsError === undefined || findProvenTemplate(view, 'Voters')?.hash === templateHashes.Voters) return null;
  return view.instances.some((instance) => isServing(instance) && !instance.isOutdated) ? null : settingsError;
}

/** The error, if a member is certain to exit with it. Another version may have other settings and ranges. */
export function findInvalidSettings(view: ClusterView): string | null {
  return isImageOfOperatorVersion(view) ? findSuspectSettings(view) : null;
}

export function invalidSettingsAdvice(error: string): string {
  return `the new pod template is invalid (${error}): revert or fix the spec`;
}

function isImageOfOperatorVersion({ spec, status, observed }: ClusterView): boolean {
  if (status.image === observed.operatorImage) return true;
  // A mirror has the same release under another name. Its version is known once the members have run it.
  if (status.image === status.lastGoodImage) return status.currentVersion === observed.operatorVersion;
  return status.image === spec.image && spec.version === observed.operatorVersion;
}
