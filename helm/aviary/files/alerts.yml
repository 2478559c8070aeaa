# Documentation/Reference/OPERATING.md says why each alert matters and what to do.
groups:
  - name: zookeeper
    rules:
      - alert: ServerDown
        expr: up{job="zookeeper"} == 0
        for: 1m
        annotations: {summary: "{{ $labels.instance }} does not answer"}
      - alert: ServerWithoutQuorum
        expr: absent(leader_uptime{job="zookeeper"})
        for: 1m
        annotations: {summary: "no server leads: clients get no answers"}
      - alert: FollowerMissing
        expr: max(synced_followers{job="zookeeper"}) < max(quorum_size{job="zookeeper"}) - 1
        for: 5m
        annotations: {summary: "a voting server does not follow the leader"}
      - alert: RequestsPileUp
        expr: outstanding_requests{job="zookeeper"} > 100
        for: 5m
        annotations: {summary: "{{ $labels.instance }} has {{ $value }} requests waiting"}
      - alert: SlowDisk
        expr: rate(fsynctime_sum{job="zookeeper"}[5m]) / rate(fsynctime_count{job="zookeeper"}[5m]) > 20
        for: 10m
        annotations: {summary: "{{ $labels.instance }} needs {{ $value }} ms to sync its log"}
      - alert: MemoryRunsOut
        expr: jvm_memory_bytes_used{job="zookeeper"} / jvm_memory_bytes_max{job="zookeeper"} > 0.8
        for: 5m
        annotations: {summary: "{{ $labels.instance }} uses over 80 % of its memory"}
      - alert: TreeNearlyFull
        expr: tree_nearly_full{job="zookeeper"} > 0
        annotations: {summary: "{{ $labels.key }} grows at {{ $labels.instance }}: at the memory limit, writes that add data are refused"}
      - alert: TroubleAhead
        expr: early_warnings{job="zookeeper", key!~"tree|certificates|memory|clients|health"} > 0
        for: 5m
        annotations: {summary: "{{ $labels.instance }} warns about its {{ $labels.key }}: type aviary doctor"}
      - alert: ServerSick
        expr: early_warnings{job="zookeeper", key="health"} > 0
        for: 1m
        annotations: {summary: "the disk, network or process of {{ $labels.instance }} is slow or stalls: type aviary doctor"}
      - alert: TreeDiffers
        expr: early_warnings{job="zookeeper", key="tree"} > 0 or increase(digest_mismatches_count{job="zookeeper"}[10m]) > 0
        annotations: {summary: "{{ $labels.instance }} has other data than the leader: type aviary doctor"}
      - alert: CertificateExpires
        expr: early_warnings{job="zookeeper", key="certificates"} > 0 unless ignoring (key) certificate_seconds_left{job="zookeeper"} >= 30 * 86400
        for: 5m
        annotations: {summary: "a certificate of {{ $labels.instance }} expires within 30 days, or has expired: see its log"}
      - alert: ClientCertificateExpires
        expr: early_warnings{job="zookeeper", key="clients"} > 0
        for: 5m
        annotations: {summary: "a client of {{ $labels.instance }} uses a certificate that expires within 30 days, or has expired: type aviary doctor"}
      - alert: TrustedCAExpires
        expr: early_warnings{job="zookeeper", key="certificates"} > 0 and ignoring (key) certificate_seconds_left{job="zookeeper"} >= 30 * 86400
        for: 5m
        annotations: {summary: "another CA in the trust store of {{ $labels.instance }} expires or has just expired, and clients may need it: see its log"}
      - alert: BackupBehind
        expr: min(backup_lag_seconds{job="zookeeper"}) > 60
        for: 5m
        annotations: {summary: "the backup is {{ $value }} s behind: type aviary doctor"}
      - alert: BackupTrialFailed
        expr: min(backup_trial_ok{job="zookeeper"}) == 0
        annotations: {summary: "the trial restore of the backup has failed: type aviary doctor"}
      - alert: BackupTrialOverdue
        expr: min(backup_trial_age_seconds{job="zookeeper"}) > 2 * 86400
        annotations: {summary: "the backup has had no trial restore for two days"}
      - alert: SupervisorDown
        expr: min(supervisor_heartbeat_age_seconds{job="zookeeper"}) > 120
        for: 5m
        annotations: {summary: "nothing renews certificates or repairs servers: type aviary doctor"}
      - alert: RepairsStopped
        expr: max(supervisor_repairs_stopped{job="zookeeper"}) == 1
        annotations: {summary: "the supervisor makes no more repairs: type aviary doctor"}
      - alert: ConnectionsRefused
        expr: increase(connection_rejected{job="zookeeper"}[5m]) > 0
        annotations: {summary: "{{ $labels.instance }} refuses connections: see maxClientCnxns"}
