# Prometheus alerting rules. List this file in `rule_files`, and scrape the nodes as the job `souk`.
# `runbook` is a page that the package installs on each host, and that the repository has in docs/.
groups:
  - name: souk
    rules:
      - alert: SoukNodeUnreachable
        expr: up{job="souk"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not respond. Restart it.'
          runbook: /usr/share/souk/docs/operating/troubles/dead-node.md

      - alert: SoukMemberDead
        expr: souk_members_alive < souk_members
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} sees a member as down. Start the node that /cluster shows.'
          runbook: /usr/share/souk/docs/operating/troubles/dead-node.md

      - alert: SoukLinkCut
        expr: souk_link_cut > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not reach {{ $labels.peer }} directly. Check the network and the firewalls between them.'
          runbook: /usr/share/souk/docs/operating/troubles/cut-link.md

      - alert: SoukOrdersWait
        expr: souk_primary_known == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no primary, so orders are pending. Start the nodes that its /readyz?orders names.'
          runbook: /usr/share/souk/docs/operating/troubles/quorum-lost.md

      - alert: SoukSecondShop
        expr: souk_second_shop == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} sees a second shop with the same origin. Stop the wrong one; souk status names it.'
          runbook: /usr/share/souk/docs/operating/troubles/two-shops.md

      - alert: SoukClockJumped
        expr: souk_clock_jumped == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} holds invoices, because the clocks have jumped. Correct or confirm them.'
          runbook: /usr/share/souk/docs/operating/troubles/clock-jump.md

      - alert: SoukOrdersUndecided
        expr: souk_outbox_orders > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Orders at {{ $labels.instance }} have been pending for minutes. Start the nodes that its /readyz?orders names.'
          runbook: /usr/share/souk/docs/operating/troubles/quorum-lost.md

      - alert: SoukCartsOnTooFewDisks
        expr: souk_carts_under_replicated_oldest_seconds > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Carts at {{ $labels.instance }} are under-replicated. Start the nodes that are down, and stop no others.'
          runbook: /usr/share/souk/docs/operating/troubles/replication-behind.md

      - alert: SoukReplicationBehind
        expr: souk_replication_behind == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has been behind with {{ $labels.kind }} for 15 minutes. Stop no node; souk status shows what is left.'
          runbook: /usr/share/souk/docs/operating/troubles/replication-behind.md

      - alert: SoukDataUnavailable
        expr: souk_replication_unavailable > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} finds some images on no member. Start the nodes that are down, or upload the images again.'
          runbook: /usr/share/souk/docs/operating/troubles/missing-images.md

      - alert: SoukHalted
        expr: souk_halted == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has stopped applying the log. Its /readyz says why.'
          runbook: /usr/share/souk/docs/operating/troubles/not-ready.md

      - alert: SoukCommandFailed
        expr: souk_command_failed == 1
        labels: { severity: critical }
        annotations:
          summary: 'A request failed within a day. souk status at {{ $labels.instance }} names it.'
          runbook: /usr/share/souk/docs/operating/troubles/failed-command.md

      - alert: SoukCatalogWrong
        expr: increase(souk_catalog_alarms_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: 'The catalog of {{ $labels.instance }} diverged again after its repair. Treat its disk as damaged.'
          runbook: /usr/share/souk/docs/operating/troubles/lost-disk.md

      - alert: SoukStateDiverged
        expr: increase(souk_state_divergences_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'The state of {{ $labels.instance }} diverged from the other voters, and is being replaced. If it happens again, treat its disk as damaged.'
          runbook: /usr/share/souk/docs/operating/troubles/damaged-data.md

      - alert: SoukErrorLogged
        expr: increase(souk_logged_errors_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has logged an error. The log line says what to do.'
          runbook: /usr/share/souk/docs/operating/troubles/log-messages.md

      - alert: SoukOverloaded
        expr: increase(souk_http_problems_total{problem="overloaded"}[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is overloaded and sheds load. Add nodes.'
          runbook: /usr/share/souk/docs/operating/troubles/shopper-errors.md

      - alert: SoukDiskAlmostFull
        expr: souk_disk_free_bytes / souk_disk_size_bytes < 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Less than 10% of the disk of {{ $labels.instance }} is free. Free up space.'
          runbook: /usr/share/souk/docs/operating/troubles/full-disk.md

      # Not souk_backup_copy_age_seconds, which also grows while the shop is idle.
      - alert: SoukBackupBehind
        expr: souk_backup_lag_seconds > 10
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Changes have not reached the backup bucket for {{ $value | humanizeDuration }}. souk status says why.'
          runbook: /usr/share/souk/docs/operating/troubles/backup-failing.md

      - alert: SoukBackupFails
        expr: souk_backup_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The backup bucket refuses requests or is unreachable. souk status shows the cause and the age of the newest copy.'
          runbook: /usr/share/souk/docs/operating/troubles/backup-failing.md

      - alert: SoukBackupIncomplete
        expr: increase(souk_backups_incomplete_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'A backup by {{ $labels.instance }} lacks images or carts. souk restore FILE says which; keep an older backup.'
          runbook: /usr/share/souk/docs/operating/troubles/missing-images.md

      - alert: SoukPaymentsFail
        expr: souk_payment_problems > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Requests to a payment provider are failing. /admin/payments shows why.'
          runbook: /usr/share/souk/docs/operating/troubles/payments-failing.md

      - alert: SoukWebhookFails
        expr: souk_webhook_failing_seconds > 3600
        labels: { severity: warning }
        annotations:
          summary: 'A webhook has accepted no event for an hour. /admin/webhooks shows why.'
          runbook: /usr/share/souk/docs/operating/troubles/webhook-failing.md

      - alert: SoukMailFails
        expr: souk_mail_failing_seconds > 900
        labels: { severity: warning }
        annotations:
          summary: 'The SMTP server has accepted no e-mail for 15 minutes. /admin/mail shows why.'
          runbook: /usr/share/souk/docs/operating/troubles/email-failing.md

      - alert: SoukMailUndeliverable
        expr: increase(souk_mails_undeliverable_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'The SMTP server refused an e-mail for good. Check its address at /admin/mail, and resend it.'
          runbook: /usr/share/souk/docs/operating/troubles/email-failing.md

      # A certificate of 90 days is due 30 days before it expires. These fire 7 hours later, and a week before the end.
      - alert: SoukCertificateNotRenewed
        expr: souk_certificate_overdue_ratio > 0.01
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The TLS certificate is due, and has not been renewed. souk status shows why.'
          runbook: /usr/share/souk/docs/operating/troubles/no-certificate.md

      - alert: SoukCertificateExpiring
        expr: souk_certificate_overdue_ratio > 0.75
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: 'The TLS certificate expires within days, has expired, or is missing. souk status shows why.'
          runbook: /usr/share/souk/docs/operating/troubles/no-certificate.md
