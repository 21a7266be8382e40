name: Bug report
description: Report incorrect behavior. For a vulnerability, follow SECURITY.md instead.
labels: [bug]
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations: { required: true }
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: Include the commands, flags or manifests that you used.
    validations: { required: true }
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `quorate --version`, or the image tag.
    validations: { required: true }
  - type: textarea
    id: diagnostics
    attributes:
      label: Diagnostics
      description: >-
        On Kubernetes, run `kubectl quorate report CLUSTER` and attach the archive. It omits keys, values and Secrets,
        but review it before you upload it. Elsewhere, paste the output of `quorate status` and the members' logs.
