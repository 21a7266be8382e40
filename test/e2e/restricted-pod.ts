/** Makes pods for the tests that the restricted standard admits. */

/** A pod that runs one container once. @param spec fields beside the container, or in place of the usual ones */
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
          // A pod that requests no processor time gets far less than a member, and a busy node stops it for seconds.
          resources: { requests: { cpu: '100m' } },
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
          ...container,
        },
      ],
      ...spec,
    },
  };
}
