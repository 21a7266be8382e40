/** Builds test pods that pass the restricted Pod Security Standard. */

/** A pod that runs one container once. @param spec additional or overriding pod spec fields */
export function restrictedPod(
  metadata: { readonly name: string; readonly labels?: Readonly<Record<string, string>> },
  container: object,
  spec: object,
): object {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: {
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 65532,
        fsGroup: 65532,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [
        {
          name: metadata.name,
          imagePullPolicy: 'IfNotPresent',
          // Without a CPU request, the pod gets far less CPU than a member, and a busy node stalls it for seconds.
          resources: { requests: { cpu: '100m' } },
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
          ...container,
        },
      ],
      ...spec,
    },
  };
}
