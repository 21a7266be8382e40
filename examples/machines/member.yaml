# /etc/quorate/member.yaml, for certificates from your own CAs. Otherwise, `quorate cert init` writes this file.
# It is identical on every machine. Each member is named after its host, unless you set `name`.
data-dir: /var/lib/quorate
# Replace eth0 with the interface that has this machine's address in initial-cluster. `ip -brief address` lists them.
listen-client: "{{interface eth0}}:2379"
listen-peer: "{{interface eth0}}:2380"
# Health checks and metrics, over plain HTTP.
listen-health: "{{interface eth0}}:2381"
# Anyone who knows this key can mark the member unready through that port. Generate your own: openssl rand -hex 16
prestop-key: replace-with-a-random-key
# Old Raft log that the log archiver can catch up from after a restart. It is deleted first when disk space is low.
log-archive-size: 1GiB
# The name and client URL of each machine.
initial-cluster: m1=https://10.0.0.1:2379,m2=https://10.0.0.2:2379,m3=https://10.0.0.3:2379

peer-tls-cert: /etc/quorate/peer.crt
peer-tls-key: /etc/quorate/peer.key
peer-tls-ca: /etc/quorate/peer-ca.crt
client-tls-cert: /etc/quorate/client.crt
client-tls-key: /etc/quorate/client.key
client-tls-ca: /etc/quorate/client-ca.crt
client-tls-require-client-cert: true
# Refuse keys until authentication is enabled. Without both, every certificate can read and write all keys.
require-auth: true
# Revocation lists, if your CAs publish them.
#peer-tls-crl: /etc/quorate/peer.crl
#client-tls-crl: /etc/quorate/client.crl
