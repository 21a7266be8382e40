# /etc/quorate/member.yaml, identical on every machine. Each member is named after its host: m1, m2 or m3 here.
data-dir: /var/lib/quorate
# Replace eth0 with the interface that has this machine's address in initial-cluster. `ip -brief address` lists them.
listen-client: "{{interface eth0}}:2379"
listen-peer: "{{interface eth0}}:2380"
# Health checks and metrics, over plain HTTP.
listen-health: "{{interface eth0}}:2381"
# Anyone who knows this key can mark the member unready through that port. Generate your own: openssl rand -hex 16
prestop-key: replace-with-a-random-key
initial-cluster: m1=https://10.0.0.1:2379,m2=https://10.0.0.2:2379,m3=https://10.0.0.3:2379

peer-tls-cert: /etc/quorate/peer.crt
peer-tls-key: /etc/quorate/peer.key
peer-tls-ca: /etc/quorate/peer-ca.crt
client-tls-cert: /etc/quorate/client.crt
client-tls-key: /etc/quorate/client.key
client-tls-ca: /etc/quorate/client-ca.crt
client-tls-require-client-cert: true
