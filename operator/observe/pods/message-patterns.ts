/**
 * All wording of other programs that the operator depends on. Kubernetes rewords its messages without notice, so a
 * pattern belongs here only if no reason, condition or object has the same fact.
 */

const patterns = {
  // The scheduler gives every rejection the same reason. Its message lists the first objection of each node.
  InsufficientResources: /Insufficient /,
  TooManyPods: /Too many pods/,
  HostPortTaken: /free ports/,
  AntiAffinity: /anti-affinity/,
  TopologySpread: /topology spread/,
  MissingLabel: /missing required label/,
  NodeSelector: /Pod's node affinity/,
  Cordoned: /were unschedulable/,
  UnboundClaim: /PersistentVolumeClaim|persistent volumes to bind/,

  // The kubelet and the attach controller use the same two reasons for disks, Secrets and all other volumes.
  NamedVolume: /for volume "([^"]+)"/,
  VolumeSummary: /unmounted volumes=/,
  AwaitsAttachment: /Attach/,
  DriverFailure:
    /registered CSI drivers|does not contain driver|external-attacher|no volume plugin matched|csi\.sock|CSINode|code = Unavailable|SecretRef/i,
  MissingObject: /\b(?:secret|configmap) "[^"]+" not found|non-existent (?:config|secret) key/i,
  NotFound: /not found/,
  MissingRuntime: /no runtime for|runtime handler/,

  // Errors of the API server, which controllers also quote in their events.
  Rejection: /is forbidden|is invalid|denied/,
  NamedPod: /pods "([^"]*)"/,
  QuotaExceeded: /exceeded quota/,
  Claim: /PVC|persistentvolumeclaim/i,
  Webhook: /webhook/i,
  SeveralBudgets: /more than one PodDisruptionBudget/,
  WriteNotPermitted: /cannot (?:patch|create) resource/,

  // The error codes of the operating system in a container's termination message.
  FileAccessDenied: /EACCES|EPERM/,

  // Node.js, before it runs any code of Quorate. It resolves an `--import` from a directory, and other imports from a file.
  PreloadFailed:
    /(?:internal\/preload|loadPreloadModules|ERR_MODULE_NOT_FOUND.* imported from \S*\/(?=\n)).*(?:\n.+)*\n\nNode\.js v\S+\s*$/,
  // The preloader is missing from deep and asynchronous traces. They name files, but none of Quorate's, which are
  // under /app, or in its npm package in a custom image.
  ForeignModuleFailed:
    /^(?![\s\S]*\/(?:app|quorate)\/)[\s\S]*\n +at (?:.* \()?(?:file:)?\/.*(?:\n.+)*\n\nNode\.js v\S+\s*$/,
  NodeOptionsRejected: /^\S*node: (?:.*NODE_OPTIONS|(?:.* )?--[a-z])/m,
  OpenSslMisconfigured: /OpenSSL (?:configuration error|error when trying to enable FIPS)/,
  OpenSslLacksProvider: /Assertion failed: ncrypto::CSPRNG\(nullptr, 0\)/,
} as const;

export type Phrase = keyof typeof patterns;

export function says(message: string, phrase: Phrase): boolean {
  return patterns[phrase].test(message);
}

export function findName(message: string, phrase: 'NamedVolume' | 'NamedPod'): string | undefined {
  return patterns[phrase].exec(message)?.[1];
}

export function replaceName(message: string, phrase: 'NamedVolume' | 'NamedPod', name: string): string {
  return message.replace(patterns[phrase], (match, found) => match.replace(`"${found}"`, `"${name}"`));
}

/** Splits a message into words, so that an object's name can be found in any wording. */
export function splitWords(message: string): readonly string[] {
  return message.match(/[\w-]+(?:\.[\w-]+)*/g) ?? [];
}
