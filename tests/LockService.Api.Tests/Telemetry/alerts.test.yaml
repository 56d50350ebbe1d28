# Unit tests of the most important alert rules, run by promtool against the time series below.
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

  - name: ready messages are not consumed
    interval: 1m
    input_series:
      - series: lockservice_queues_ready{job="lockservice", instance="a"}
        values: 5x60
      - series: lockservice_queues_messages_total{job="lockservice", instance="a", event="leased"}
        values: 0+10x10 100x50
    promql_expr_test:
      - expr: ALERTS{alertname="MessagesNotTaken", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
      - expr: ALERTS{alertname="MessagesNotTaken", alertstate="firing"}
        eval_time: 45m
        exp_samples:
          - labels: ALERTS{job="lockservice", alertname="MessagesNotTaken", alertstate="firing", severity="warning"}
            value: 1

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
      - { series: 'lockservice_queues_ready{job="staging"}', values: 5x40 }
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
      - { series: 'lockservice_queues_ready{job="lockservice", namespace="production"}', values: 5x40 }
      - { series: 'lockservice_queues_dead{job="lockservice", namespace="production"}', values: 5x40 }
      - { series: 'lockservice_store_size_bytes{job="lockservice", namespace="production"}', values: 9x40 }
      - { series: 'lockservice_store_size_limit_bytes{job="lockservice", namespace="production"}', values: 10x40 }
      - { series: 'lockservice_store_names{job="lockservice", namespace="production", kind="queues"}', values: 9x40 }
      - { series: 'lockservice_store_names_limit{job="lockservice", namespace="production"}', values: 10x40 }
      - { series: 'lockservice_leases_ended_total{job="lockservice", namespace="staging", reason="released"}', values: 0+100x40 }
      - { series: 'lockservice_queues_messages_total{job="lockservice", namespace="staging", event="leased"}', values: 0+100x40 }
      - { series: 'lockservice_store_size_limit_bytes{job="lockservice", namespace="staging"}', values: 1000x40 }
      - { series: 'lockservice_store_names_limit{job="lockservice", namespace="staging"}', values: 1000x40 }
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="LeasesExpire", namespace="production"}', value: 1 }
          - { labels: '{alertname="MessagesNotTaken", namespace="production"}', value: 1 }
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
