# Exposes gRPC and HTTP to external clients under one host name, through Traefik:
#
#   etcdctl --endpoints=https://store.example.com:443 put greeting hello
#
# By default Traefik ends every request after a minute, including watches. Disable that with
# --entryPoints.websecure.transport.respondingTimeouts.readTimeout=0
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: store
  annotations:
    traefik.ingress.kubernetes.io/router.entrypoints: websecure
    traefik.ingress.kubernetes.io/router.tls: "true"
spec:
  ingressClassName: traefik
  tls:
    - hosts: [store.example.com]
      secretName: store-example-com
  rules:
    - host: store.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: store
                port:
                  name: client
---
apiVersion: quorate.dev/v1
kind: RaftCluster
metadata:
  name: store
spec:
  replicas: 3
  services:
    client:
      annotations:
        # HTTP/2 without TLS, which gRPC needs.
        traefik.ingress.kubernetes.io/service.serversscheme: h2c
  # Without authentication, any client that reaches this port can read and write. Allow only Traefik and pods in this namespace.
  networkPolicy:
    clientsFrom:
      - podSelector: {}
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: traefik
