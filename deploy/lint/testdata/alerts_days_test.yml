# Unit tests for promtool that span days, and therefore evaluate the rules less often.
rule_files: [alerts.yml] # the copy that alerts_test.go makes
evaluation_interval: 30m
tests:
  # No backup for 30 hours, and then one, which node b misses.
  - interval: 5m
    input_series:
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master",job="kamaitachi"}', values: 1x720}
      - {series: 'kamaitachi_info{instance="b",cluster="main",role="slave",job="kamaitachi"}', values: 1x720}
      - {series: 'kamaitachi_info{instance="c",cluster="other",role="master",job="kamaitachi"}', values: 1x720}
      - {series: 'kamaitachi_backup_timestamp_seconds{job="kamaitachi",instance="c"}', values: 0+300x720}
      - {series: 'kamaitachi_backup_timestamp_seconds{job="kamaitachi",instance="a"}', values: 0x359 108000x360}
      - {series: 'kamaitachi_backup_timestamp_seconds{job="kamaitachi",instance="b"}', values: 0x720}
    alert_rule_test:
      - eval_time: 29h
        alertname: KamaitachiBackupOld
        exp_alerts: &old
          - exp_labels: {cluster: main, cluster_id: main, job: kamaitachi, severity: warning}
            exp_annotations: {summary: "no backup of the cluster main has been verified in the last 26 hours"}
      - {eval_time: 31h, alertname: KamaitachiBackupOld, exp_alerts: []}
      - {eval_time: 56h, alertname: KamaitachiBackupOld, exp_alerts: []}
      - {eval_time: 58h, alertname: KamaitachiBackupOld, exp_alerts: *old}
  # A certificate that expires on day 15, and is renewed after 30 hours.
  - interval: 5m
    input_series:
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x400}
      - {series: 'kamaitachi_certificate_expiry_timestamp_seconds{instance="a",file="a.pem",subject="CN=a",serial="1"}', values: 1296000x359 stale}
      - {series: 'kamaitachi_certificate_expiry_timestamp_seconds{instance="a",file="a.pem",subject="CN=a",serial="2"}', values: _x360 9000000x24}
    alert_rule_test:
      - {eval_time: 23h, alertname: KamaitachiCertificateExpiring, exp_alerts: []}
      - eval_time: 25h
        alertname: KamaitachiCertificateExpiring
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, instance: a, file: a.pem, subject: CN=a, serial: "1", severity: warning}
            exp_annotations: {summary: "the certificate CN=a in a.pem on a has 13d 23h 0m 0s left"}
      - {eval_time: 31h, alertname: KamaitachiCertificateExpiring, exp_alerts: []}
