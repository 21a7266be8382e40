groups:
  - name: QuorateRocksDbBacklog
    rules:
      - alert: QuorateRocksDbBacklog
        expr: max by (namespace, quorate_dev_cluster, pod)
          (avg_over_time(quorate_rocksdb_write_stall[5m])) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: RocksDB on {{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} stalls writes {{ $value |
            humanizePercentage }} of the time
          description: Flushes or compactions have fallen behind, so the member applies
            entries slowly. Check the throughput of the volume.
          runbook: docs/runbooks/latency.md#quoraterocksdbbacklog
