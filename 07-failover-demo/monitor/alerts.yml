# Prometheus alerting rules. Under "Alerts", README.md says how to point runbook_url at your copy
# of the runbook.
#
# To test: promtool check rules alerts.yml && promtool test rules alerts_test.yml
groups:
  - name: redislock
    rules:
      # Cancelled attempts are not failures. Exclude locks that are expected to be busy, such as one
      # used for leader election.
      - alert: RedisLockSuccessRateLow
        expr: |
          sum by (lock_name) (rate(redislock_attempts_total{outcome="acquired"}[10m]))
            / sum by (lock_name) (rate(redislock_attempts_total{outcome!="cancelled"}[10m])) < 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Only {{ $value | humanizePercentage }} of attempts to acquire "{{ $labels.lock_name }}" succeed.'
          runbook_url: https://example.com/redislock/docs/incidents.md#redislocksuccessratelow

      - alert: RedisLockLost
        expr: sum by (lock_name, cause) (increase(redislock_leases_lost_total[10m])) > 0
        labels:
          severity: critical
        annotations:
          summary: 'A holder of "{{ $labels.lock_name }}" lost its lease in the critical section: {{ $labels.cause }}.'
          description: >-
            Instances:{{ range printf "sum by (instance, pod) (increase(redislock_leases_lost_total{lock_name=%q}[10m])) > 0"
            $labels.lock_name | query | sortByLabel "instance" }} {{ .Labels.instance }}{{ with .Labels.pod }} ({{ . }}){{ end }}{{ end }}
          runbook_url: https://example.com/redislock/docs/incidents.md#redislocklost

      - alert: RedisLockReleaseUnconfirmed
        expr: sum by (lock_name) (increase(redislock_unlocks_total{outcome="unconfirmed"}[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: 'A holder of "{{ $labels.lock_name }}" may have lost its lease before it released.'
          runbook_url: https://example.com/redislock/docs/incidents.md#redislockreleaseunconfirmed

      - alert: RedisLockHeldTooLong
        expr: sum by (lock_name) (redislock_held_too_long) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '"{{ $labels.lock_name }}" locks held for too long: {{ $value }}.'
          description: >-
            Instances:{{ range printf "sum by (instance, pod) (redislock_held_too_long{lock_name=%q}) > 0"
            $labels.lock_name | query | sortByLabel "instance" }} {{ .Labels.instance }}{{ with .Labels.pod }} ({{ . }}){{ end }}{{ end }}
          runbook_url: https://example.com/redislock/docs/incidents.md#redislockheldtoolong

      # Redlock hides a failing minority from every other metric. Only acquire and extend are rated,
      # each separately: a server that rejects writes may still serve cleanup commands, and a hung
      # one still accepts connections.
      - alert: RedisLockNodeFailing
        expr: |
          max by (redis_node) (
            sum by (redis_node, command) (
              rate(redislock_commands_total{command=~"acquire|extend",outcome=~"no_answer|no_connection|pool_full|refused"}[5m]))
            / sum by (redis_node, command) (
              rate(redislock_commands_total{command=~"acquire|extend",outcome!="cancelled"}[5m]))) > 0.5
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value | humanizePercentage }} of acquire or renewal commands to {{ $labels.redis_node }} fail.'
          runbook_url: https://example.com/redislock/docs/incidents.md#redislocknodefailing

      # The timestamp filter ignores a process that has stopped auditing but still exports its last
      # result. If you audit less often than every 15 minutes, raise the 900 here and in the next
      # three rules. The "for" spans two audits, because a chapter 01 key briefly has no TTL.
      - alert: RedisLockKeyWithoutTTL
        expr: |
          max by (redis_node) (redislock_audit_locks_without_ttl
            and time() - redislock_audit_timestamp_seconds < 900) > 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: 'Locks on {{ $labels.redis_node }} that never expire: {{ $value }}.'
          runbook_url: https://example.com/redislock/docs/incidents.md#redislockkeywithoutttl

      - alert: RedisLockEvictingPolicy
        expr: |
          max by (redis_node) (redislock_audit_evicting
            and time() - redislock_audit_timestamp_seconds < 900) > 0
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.redis_node }} may evict locks when its memory is full.'
          runbook_url: https://example.com/redislock/docs/incidents.md#redislockevictingpolicy

      # An incomplete audit may miss a lock without a TTL, or a server that evicts.
      - alert: RedisLockAuditIncomplete
        expr: |
          max by (redis_node) (redislock_audit_complete
            and time() - redislock_audit_timestamp_seconds < 900) == 0
        labels:
          severity: warning
        annotations:
          summary: 'The audit of {{ $labels.redis_node }} could not see every lock key or eviction policy.'
          runbook_url: https://example.com/redislock/docs/incidents.md#redislockauditincomplete

      # The three rules above are silent without audits. The one-day lookback keeps this alert
      # firing after the auditing process has died and its series have disappeared.
      - alert: RedisLockAuditStale
        expr: |
          time() - max by (redis_node) (last_over_time(redislock_audit_timestamp_seconds[1d])) > 900
            or absent_over_time(redislock_audit_timestamp_seconds[1d])
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'No audit of {{ or $labels.redis_node "any node" }} has succeeded in 15 minutes.'
          runbook_url: https://example.com/redislock/docs/incidents.md#redislockauditstale
