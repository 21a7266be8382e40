# cert-manager issues and renews the client port certificate, and members reload it without a restart. Peer traffic keeps
# the operator's certificates. The DNS names contain the namespace, which is "default" here.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: orders-root
spec:
  selfSigned: {}
---
# A dedicated CA for this cluster. You can use your own issuer if it writes ca.crt into the Secret. A public (ACME) issuer does not,
# and cannot sign cluster-internal names.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: orders-ca
spec:
  isCA: true
  commonName: orders-ca
  secretName: orders-ca
  duration: 87600h
  privateKey:
    algorithm: ECDSA
    size: 256
  issuerRef:
    name: orders-root
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: orders-ca
spec:
  ca:
    secretName: orders-ca
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: orders-certificate
spec:
  secretName: orders-certificate
  privateKey:
    algorithm: ECDSA
    size: 256
  # The operator also uses this certificate as its client certificate.
  usages: [digital signature, server auth, client auth]
  dnsNames:
    # The member names, used by the operator, backups and kubectl quorate.
    - "*.orders-peers.default.svc"
    # The Service names, used by clients.
    - orders
    - orders.default
    - orders.default.svc
    - orders-leader
    - orders-leader.default
    - orders-leader.default.svc
    # kubectl port-forward
    - localhost
  issuerRef:
    name: orders-ca
---
apiVersion: quorate.dev/v1
kind: RaftCluster
metadata:
  name: orders
spec:
  replicas: 3
  tls:
    client:
      mode: Secret
      secretName: orders-certificate
