# Unit tests of all alert rules, run by promtool against the time series below.
rule_files: [../../../deploy/helm/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: only the instance without ZooKeeper alerts
    interval: 1m
    input_series:
      - series: zookeeper_client_sessions{job="lockservice", instance="a", state="Connected"}
        values: 1 1 0x10
      - series: zookeeper_client_sessions{job="lockservice", instance="a", state="Connecting"}
        values: 0 0 1x10
      - series: zookeeper_client_sessions{job="lockservice", instance="b", state="Connected"}
        values: 1x12
    alert_rule_test:
      - alertname: LockServiceWithoutZooKeeper
        eval_time: 1m
        exp_alerts: []
      - alertname: LockServiceWithoutZooKeeper
        eval_time: 4m
        exp_alerts:
          - exp_labels: { job: lockservice, instance: a, severity: critical }
            exp_annotations:
              summary: a is not connected to ZooKeeper and returns 503.
              runbook_url: docs/operations/troubleshooting.md#lockservicewithoutzookeeper

  - name: lock leases expire and election leases do not
    interval: 1m
    input_series:
      - series: lockservice_leases_ended_total{job="lockservice", kind="locks", reason="released"}
        values: 0+80x40
      - series: lockservice_leases_ended_total{job="lockservice", kind="locks", reason="expired"}
        values: 0+20x40
      - series: lockservice_leases_ended_total{job="lockservice", kind="elections", reason="released"}
        values: 0+99x40
      - series: lockservice_leases_ended_total{job="lockservice", kind="elections", reason="expired"}
        values: 0+1x40
      - series: lockservice_leases_ended_total{job="lockservice", kind="once", reason="expired"}
        values: 0x40
    promql_expr_test:
      - expr: ALERTS{alertname="LeasesExpire", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: ALERTS{job="lockservice", alertname="LeasesExpire", alertstate="firing", kind="locks", severity="warning"}
            value: 1

  - name: stored bytes approach their limit and names do not
    interval: 1m
    input_series:
      - { series: 'up{job="lockservice"}', values: 1x20 }
      - series: lockservice_store_size_bytes{job="lockservice", instance="a"}
        values: 100+10x20
      - series: lockservice_store_size_limit_bytes{job="lockservice", instance="a"}
        values: 200x20
      - series: lockservice_store_names{job="lockservice", instance="a", kind="queues"}
        values: 79x20
      - series: lockservice_store_names_limit{job="lockservice", instance="a"}
        values: 100x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - labels: '{alertname="StoreFillsUp"}'
            value: 1

  - name: one principal approaches its shares while the store is half empty
    interval: 1m
    input_series:
      - { series: 'up{job="lockservice"}', values: 1x20 }
      - { series: 'lockservice_store_size_bytes{job="lockservice", instance="a"}', values: 98x20 }
      - { series: 'lockservice_store_size_limit_bytes{job="lockservice", instance="a"}', values: 200x20 }
      - { series: 'lockservice_store_principal_size_bytes{job="lockservice", instance="a"}', values: 79x5 98x14 }
      - { series: 'lockservice_store_principal_size_limit_bytes{job="lockservice", instance="a"}', values: 100x20 }
      - { series: 'lockservice_store_names{job="lockservice", instance="a", kind="counters"}', values: 45x20 }
      - { series: 'lockservice_store_names_limit{job="lockservice", instance="a"}', values: 100x20 }
      - { series: 'lockservice_store_principal_names{job="lockservice", instance="a", kind="counters"}', values: 39x5 45x14 }
      - { series: 'lockservice_store_principal_names{job="lockservice", instance="a", kind="queues"}', values: 39x20 }
      - { series: 'lockservice_store_principal_names_limit{job="lockservice", instance="a"}', values: 50x20 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 10m, exp_samples: [] }
    alert_rule_test:
      - alertname: StoreFillsUp
        eval_time: 12m
        exp_alerts:
          - exp_labels: { job: lockservice, scope: principal, severity: warning }
            exp_annotations:
              summary: Stored data uses 98% of one principal's share.
              runbook_url: docs/operations/troubleshooting.md#storefillsup
      - alertname: NamesRunOut
        eval_time: 12m
        exp_alerts:
          - exp_labels: { job: lockservice, kind: counters, scope: principal, severity: warning }
            exp_annotations:
              summary: The number of counters is at 90% of one principal's share.
              runbook_url: docs/operations/troubleshooting.md#namesrunout

  - name: a standing dead letter hides no later one, whether or not their queues have labels
    interval: 1m
    input_series:
      - { series: 'lockservice_queues_dead{job="lockservice", instance="a"}', values: 1x19 2x20 }
      - { series: 'lockservice_queues_dead{job="lockservice", instance="a", name="mail"}', values: 0x9 1x30 }
    promql_expr_test:
      - expr: count by (name, trend) (ALERTS{alertname="DeadLetters"})
        eval_time: 9m
        exp_samples: [{ labels: "{}", value: 1 }]
      - expr: count by (name, trend) (ALERTS{alertname="DeadLetters"})
        eval_time: 11m
        exp_samples: [{ labels: "{}", value: 1 }, { labels: '{name="mail"}', value: 1 }]
      - expr: count by (name) (ALERTS{alertname="DeadLetters", trend="rising"})
        eval_time: 21m
        exp_samples: [{ labels: "{}", value: 1 }]
      - { expr: 'ALERTS{alertname="DeadLetters", trend="rising"}', eval_time: 30m, exp_samples: [] }

  - name: one queue stalls beside busy ones, and short stalls do not add up
    interval: 1m
    input_series:
      - { series: 'lockservice_queues_stalled_seconds{job="lockservice", instance="a"}', values: 0+60x30 }
      - { series: 'lockservice_queues_stalled_seconds{job="lockservice", instance="a", name="batch"}', values: 60+60x8 60+60x8 60+60x8 }
      - { series: 'lockservice_queues_messages_total{job="lockservice", instance="a", event="leased"}', values: 0+1000x30 }
    alert_rule_test:
      - { alertname: QueueStalled, eval_time: 10m, exp_alerts: [] }
      - alertname: QueueStalled
        eval_time: 25m
        exp_alerts:
          - exp_labels: { job: lockservice, severity: warning }
            exp_annotations:
              summary: A queue has had work but no acknowledgement for 25m 0s. The console's overview shows which.
              runbook_url: docs/operations/troubleshooting.md#queuestalled

  - name: a queue falls behind although it has acknowledgements, and a message's 16 deliveries take less than the threshold
    interval: 1m
    input_series:
      - { series: 'lockservice_queues_oldest_seconds{job="lockservice", name="slow"}', values: 0+58x70 }
      - { series: 'lockservice_queues_oldest_seconds{job="lockservice", name="retries"}', values: 0+60x47 0x22 }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="QueueBehind"}', eval_time: 60m, exp_samples: [] }
      - expr: count by (name) (count_over_time(ALERTS{alertname="QueueBehind", alertstate="firing"}[70m]))
        eval_time: 70m
        exp_samples: [{ labels: '{name="slow"}', value: 1 }]

  - name: lasting rejections fire for each code, but ordinary results, a burst and rare rejections do not
    interval: 1m
    input_series:
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", http_response_status_code="409", error_type="queue-full"}', values: 0+30x30 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", http_response_status_code="401", error_type="unauthenticated"}', values: 0+1x30 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", http_response_status_code="409", error_type="lock-held"}', values: 0+600x30 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", http_response_status_code="409", error_type="counter-out-of-range"}', values: 0+600x30 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", http_response_status_code="429", error_type="rate-limited"}', values: 0+600x30 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", http_response_status_code="404", error_type="not-found"}', values: 0+600x30 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", http_response_status_code="429", error_type="overloaded"}', values: 0x10 500+500x2 1500x5 1501x10 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", http_response_status_code="410", error_type="lease-lost"}', values: 0x4 1x4 2x4 3x4 4x4 5x5 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", http_response_status_code="410", error_type="lease-lost", http_route="/v1/leases/{leaseId}"}', values: 0+600x30 }
    promql_expr_test:
      - expr: count by (error_type) (count_over_time(ALERTS{alertname="RequestsRejected", alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - { labels: '{error_type="queue-full"}', value: 1 }
          - { labels: '{error_type="unauthenticated"}', value: 1 }

  - name: a holder keeps others out, also while the instance restarts, and then releases
    interval: 1m
    input_series:
      - { series: 'lockservice_leases_blocking_seconds{job="lockservice", kind="locks"}', values: 3000+60x14 stale 3960+60x4 0x20 }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="LockStuck"}', eval_time: 10m, exp_samples: [] }
      - expr: sum by (kind) (count_over_time(ALERTS{alertname="LockStuck", alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: [{ labels: '{kind="locks"}', value: 10 }]
      - { expr: 'ALERTS{alertname="LockStuck"}', eval_time: 24m, exp_samples: [] }

  - name: no alert begins after a brief fault, even if the instance has gone
    interval: 15s
    input_series:
      - { series: 'up{job="lockservice"}', values: 1x160 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", instance="a", http_response_status_code="200"}', values: 0+10x160 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", instance="a", http_response_status_code="503"}', values: 0x40 100+100x6 700x112 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", instance="gone", http_response_status_code="503"}', values: 0x40 100+100x6 stale }
      - { series: 'zookeeper_client_request_duration_seconds_bucket{job="lockservice", instance="a", le="0.1"}', values: 0+10x160 }
      - { series: 'zookeeper_client_request_duration_seconds_bucket{job="lockservice", instance="a", le="1"}', values: 0+10x160 }
      - { series: 'zookeeper_client_request_duration_seconds_bucket{job="lockservice", instance="a", le="+Inf"}', values: 0+10x40 510+110x6 1180+10x112 }
      - { series: 'lockservice_leases_ended_total{job="lockservice", reason="expired"}', values: 0x40 100+100x6 700x112 }
      - { series: 'digest_mismatches_count{job="lockservice-zookeeper"}', values: 0+10x48 480x111 }
      - { series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="data-lockservice-zookeeper-0"}', values: 100x40 92-8x6 44x112 }
      - { series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="data-lockservice-zookeeper-0"}', values: 100x160 }
      # The first count after a long outage precedes the first acknowledgement.
      - { series: 'lockservice_queues_stalled_seconds{job="lockservice"}', values: 0x8 stale _x60 900x4 0x85 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[40m])', eval_time: 40m, exp_samples: [] }

  - name: requests fail every other minute, and the alert stays on and names their share
    interval: 1m
    input_series:
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", instance="a", http_response_status_code="200"}', values: 0+7x10 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", instance="a", http_response_status_code="503"}', values: 0 1 1 2 2 3 3 4 4 5 5 }
    alert_rule_test:
      - alertname: LockServiceFails
        eval_time: 8m
        exp_alerts:
          - exp_labels: { job: lockservice, instance: a, severity: critical }
            exp_annotations:
              summary: 12.5% of the requests to a fail with 5xx.
              runbook_url: docs/operations/troubleshooting.md#lockservicefails

  - name: one ZooKeeper server dies, one restarts, and one is cut off from a single instance
    interval: 1m
    input_series:
      - { series: 'lockservice_zookeeper_server_state{job="lockservice", instance="a", server="dead", state="no-quorum"}', values: 1 0x9 }
      - { series: 'lockservice_zookeeper_server_state{job="lockservice", instance="a", server="dead", state="unreachable"}', values: 0 1x9 }
      - { series: 'lockservice_zookeeper_server_state{job="lockservice", instance="b", server="dead", state="unreachable"}', values: 1x10 }
      - { series: 'lockservice_zookeeper_server_state{job="lockservice", instance="a", server="restarts", state="unreachable"}', values: 0 1 1 0x7 }
      - { series: 'lockservice_zookeeper_server_state{job="lockservice", instance="a", server="restarts", state="follower"}', values: 1 0 0 1x7 }
      - { series: 'lockservice_zookeeper_server_state{job="lockservice", instance="a", server="cut", state="unreachable"}', values: 1x10 }
      - { series: 'lockservice_zookeeper_server_state{job="lockservice", instance="b", server="cut", state="unreachable"}', values: 0x10 }
    promql_expr_test:
      - expr: count by (server) (count_over_time(ALERTS{alertname="ZooKeeperServerDown", alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples: [{ labels: '{server="dead"}', value: 1 }]

  - name: one principal's idempotency records approach its share, and later all records approach the budget
    interval: 1m
    input_series:
      - { series: 'up{job="lockservice"}', values: 1x20 }
      - { series: 'lockservice_idempotency_size_bytes{job="lockservice", instance="a"}', values: 0+10x20 }
      - { series: 'lockservice_idempotency_size_limit_bytes{job="lockservice", instance="a"}', values: 200x20 }
      - { series: 'lockservice_idempotency_principal_size_bytes{job="lockservice", instance="a"}', values: 0+10x9 10x10 }
      - { series: 'lockservice_idempotency_principal_size_limit_bytes{job="lockservice", instance="a"}', values: 90x20 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 7m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{ labels: '{alertname="IdempotencyShareFillsUp"}', value: 1 }]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples: [{ labels: '{alertname="IdempotencyRecordsFillUp"}', value: 1 }]

  - name: one instance is down, and another is slow, fails requests and has too many waiters
    interval: 1m
    input_series:
      - { series: 'up{job="lockservice", instance="down"}', values: 0x20 }
      - { series: 'up{job="lockservice", instance="ill"}', values: 1x20 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", instance="ill", http_response_status_code="200"}', values: 0+980x20 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", instance="ill", http_response_status_code="503"}', values: 0+20x20 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", instance="well", http_response_status_code="409"}', values: 0+995x20 }
      - { series: 'http_server_request_duration_seconds_count{job="lockservice", instance="well", http_response_status_code="503"}', values: 0+5x20 }
      - { series: 'zookeeper_client_request_duration_seconds_bucket{job="lockservice", instance="ill", le="1"}', values: 0x20 }
      - { series: 'zookeeper_client_request_duration_seconds_bucket{job="lockservice", instance="ill", le="+Inf"}', values: 0+60x20 }
      - { series: 'zookeeper_client_request_duration_seconds_bucket{job="lockservice", instance="well", le="0.1"}', values: 0+60x20 }
      - { series: 'zookeeper_client_request_duration_seconds_bucket{job="lockservice", instance="well", le="+Inf"}', values: 0+60x20 }
      - { series: 'lockservice_waiters{job="lockservice", instance="ill"}', values: 9x20 }
      - { series: 'lockservice_waiters_limit{job="lockservice", instance="ill"}', values: 10x20 }
      - { series: 'lockservice_waiters{job="lockservice", instance="well"}', values: 8x20 }
      - { series: 'lockservice_waiters_limit{job="lockservice", instance="well"}', values: 10x20 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="LockServiceDown", instance="down"}', value: 1 }
          - { labels: '{alertname="LockServiceFails", instance="ill"}', value: 1 }
          - { labels: '{alertname="ZooKeeperSlow", instance="ill"}', value: 1 }
          - { labels: '{alertname="WaitersRunOut", instance="ill"}', value: 1 }

  - name: lasting digest mismatches fire, but the bursts of restarts and an old total do not
    interval: 1m
    input_series:
      - series: digest_mismatches_count{job="lockservice-zookeeper", instance="diverged"}
        values: 0x10 60+60x50
      - series: digest_mismatches_count_total{job="lockservice-zookeeper", instance="diverged-newer-exporter"}
        values: 0x10 60+60x50
      - series: digest_mismatches_count{job="lockservice-zookeeper", instance="restarted-twice"}
        values: 0x10 7000x8 300x40
      - series: digest_mismatches_count{job="lockservice-zookeeper", instance="quiet"}
        values: 500x60
    promql_expr_test:
      - expr: count by (instance) (count_over_time(ALERTS{alertname="ZooKeeperDigestMismatch", alertstate="firing"}[1h]))
        eval_time: 20m
        exp_samples: []
      - expr: count by (instance) (count_over_time(ALERTS{alertname="ZooKeeperDigestMismatch", alertstate="firing"}[1h]))
        eval_time: 55m
        exp_samples:
          - labels: '{instance="diverged"}'
            value: 1
          - labels: '{instance="diverged-newer-exporter"}'
            value: 1

  - name: faults of other services and of a second installation fire nothing
    interval: 1m
    input_series:
      - { series: 'up{job="lockservice"}', values: 1x40 }
      - { series: 'http_server_request_duration_seconds_count{job="shop", http_response_status_code="500"}', values: 0+60x40 }
      - { series: 'digest_mismatches_count{job="kafka-zookeeper"}', values: 0+60x40 }
      - { series: 'up{job="staging"}', values: 0x40 }
      - { series: 'zookeeper_client_sessions{job="staging", state="Connected"}', values: 0x40 }
      - { series: 'zookeeper_client_request_duration_seconds_bucket{job="staging", le="1"}', values: 0x40 }
      - { series: 'zookeeper_client_request_duration_seconds_bucket{job="staging", le="+Inf"}', values: 0+60x40 }
      - { series: 'lockservice_waiters{job="staging"}', values: 9x40 }
      - { series: 'lockservice_waiters_limit{job="staging"}', values: 10x40 }
      - { series: 'lockservice_leases_ended_total{job="staging", reason="expired"}', values: 0+1x40 }
      - { series: 'lockservice_queues_stalled_seconds{job="staging"}', values: 900x40 }
      - { series: 'lockservice_leases_blocking_seconds{job="staging"}', values: 9000x40 }
      - { series: 'lockservice_queues_oldest_seconds{job="staging"}', values: 9000x40 }
      - { series: 'http_server_request_duration_seconds_count{job="staging", http_response_status_code="401", error_type="unauthenticated"}', values: 0+60x40 }
      - { series: 'lockservice_zookeeper_server_state{job="staging", state="unreachable"}', values: 1x40 }
      - { series: 'lockservice_queues_dead{job="staging"}', values: 5x40 }
      - { series: 'lockservice_store_size_bytes{job="staging"}', values: 9x40 }
      - { series: 'lockservice_store_size_limit_bytes{job="staging"}', values: 10x40 }
      - { series: 'lockservice_store_names{job="staging", kind="queues"}', values: 9x40 }
      - { series: 'lockservice_store_names_limit{job="staging"}', values: 10x40 }
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples: []

  - name: a healthy, larger installation with the same job name silences nothing
    interval: 1m
    input_series:
      - { series: 'up{job="lockservice"}', values: 1x40 }
      - { series: 'lockservice_leases_ended_total{job="lockservice", namespace="production", reason="expired"}', values: 0+1x40 }
      - { series: 'lockservice_queues_stalled_seconds{job="lockservice", namespace="production"}', values: 900x40 }
      - { series: 'lockservice_queues_dead{job="lockservice", namespace="production"}', values: 5x40 }
      - { series: 'lockservice_store_size_bytes{job="lockservice", namespace="production"}', values: 9x40 }
      - { series: 'lockservice_store_size_limit_bytes{job="lockservice", namespace="production"}', values: 10x40 }
      - { series: 'lockservice_store_names{job="lockservice", namespace="production", kind="queues"}', values: 9x40 }
      - { series: 'lockservice_store_names_limit{job="lockservice", namespace="production"}', values: 10x40 }
      - { series: 'lockservice_leases_ended_total{job="lockservice", namespace="staging", reason="released"}', values: 0+100x40 }
      - { series: 'lockservice_queues_stalled_seconds{job="lockservice", namespace="staging"}', values: 0x40 }
      - { series: 'lockservice_store_size_limit_bytes{job="lockservice", namespace="staging"}', values: 1000x40 }
      - { series: 'lockservice_store_names_limit{job="lockservice", namespace="staging"}', values: 1000x40 }
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="LeasesExpire", namespace="production"}', value: 1 }
          - { labels: '{alertname="QueueStalled", namespace="production"}', value: 1 }
          - { labels: '{alertname="DeadLetters", namespace="production"}', value: 1 }
          - { labels: '{alertname="StoreFillsUp", namespace="production"}', value: 1 }
          - { labels: '{alertname="NamesRunOut", namespace="production"}', value: 1 }

  - name: no instance is discovered, although a second installation has one
    interval: 1m
    input_series:
      - { series: 'up{job="staging"}', values: 1x40 }
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="LockServiceAbsent"}', value: 1 }

  - name: one disk is nearly full, one fills quickly, one fills at the budgeted rate, and one belongs to another application
    interval: 1m
    input_series:
      - { series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="data-lockservice-zookeeper-0"}', values: 19x60 }
      - { series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="data-lockservice-zookeeper-0"}', values: 100x60 }
      - { series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="data-lockservice-zookeeper-1"}', values: 100x40 96-4x19 }
      - { series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="data-lockservice-zookeeper-1"}', values: 100x60 }
      - { series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="data-lockservice-zookeeper-2"}', values: 83-1x60 }
      - { series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="data-lockservice-zookeeper-2"}', values: 100x60 }
      - { series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="data-postgres-0"}', values: 1x60 }
      - { series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="data-postgres-0"}', values: 100x60 }
    promql_expr_test:
      - expr: count by (persistentvolumeclaim) (ALERTS{alertstate="firing", alertname="ZooKeeperDiskFillsUp"})
        eval_time: 56m
        exp_samples:
          - { labels: '{persistentvolumeclaim="data-lockservice-zookeeper-0"}', value: 1 }
          - { labels: '{persistentvolumeclaim="data-lockservice-zookeeper-1"}', value: 1 }
