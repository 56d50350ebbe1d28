# Alerts for any Prometheus, with or without this chart. It must scrape the instances under the job "lockservice"; docs/metrics.md tells how.
groups:
  - name: lockservice
    rules:
      - alert: LockServiceDown
        expr: up{job="lockservice"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          runbook_url: docs/troubleshooting.md#lockservicedown

      - alert: LockServiceWithoutZooKeeper
        expr: sum by (instance) (zookeeper_client_sessions{state="Connected"}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no connection to ZooKeeper, and answers 503."
          runbook_url: docs/troubleshooting.md#lockservicewithoutzookeeper

      - alert: LockServiceFails
        expr: >-
          sum by (instance) (rate(http_server_request_duration_seconds_count{http_response_status_code=~"5.."}[5m]))
          > 0.01 * sum by (instance) (rate(http_server_request_duration_seconds_count[5m]))
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanize }} requests a second, more than one in a hundred."
          runbook_url: docs/troubleshooting.md#lockservicefails

      - alert: ZooKeeperSlow
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(zookeeper_client_request_duration_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "One in a hundred requests of {{ $labels.instance }} to ZooKeeper takes {{ $value | humanizeDuration }}."
          runbook_url: docs/troubleshooting.md#zookeeperslow

      - alert: LeasesExpire
        expr: >-
          sum by (kind) (rate(lockservice_leases_ended_total{reason="expired"}[10m]))
          > 0.1 * sum by (kind) (rate(lockservice_leases_ended_total[10m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Of the leases on {{ $labels.kind }} more than one in ten ends because nobody renewed it."
          runbook_url: docs/troubleshooting.md#leasesexpire

      - alert: StaleTokens
        expr: sum(increase(lockservice_fences_refused_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A holder went on writing after it had lost its lease. A fence stopped it."
          runbook_url: docs/troubleshooting.md#staletokens

      - alert: MessagesNotTaken
        expr: sum(lockservice_queues_ready) > 0 and sum(increase(lockservice_queues_messages_total{event="leased"}[15m])) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} messages are ready, and nobody has taken any for a quarter of an hour."
          runbook_url: docs/troubleshooting.md#messagesnottaken

      - alert: DeadLetters
        expr: sum(lockservice_queues_dead) > 0
        for: 5m
        labels: { severity: info }
        annotations:
          summary: "{{ $value }} messages were delivered again and again, and never acknowledged."
          runbook_url: docs/troubleshooting.md#deadletters

      - alert: StoreFillsUp
        expr: max(lockservice_store_size_bytes) > 0.8 * max(lockservice_store_size_limit_bytes)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize1024 }}B are stored, more than four fifths of what may be."
          runbook_url: docs/troubleshooting.md#storefillsup

      - alert: NamesRunOut
        expr: max by (kind) (lockservice_store_names) > 0.8 * scalar(max(lockservice_store_names_limit))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "There are {{ $value }} {{ $labels.kind }}, more than four fifths of what may be."
          runbook_url: docs/troubleshooting.md#namesrunout

      - alert: WaitersRunOut
        expr: lockservice_waiters > 0.8 * lockservice_waiters_limit
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} callers of {{ $labels.instance }} wait for {{ $labels.for }}, more than four fifths of what may."
          runbook_url: docs/troubleshooting.md#waitersrunout
