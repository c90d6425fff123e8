# Prometheus alerting rules. List this file in `rule_files`, and scrape the nodes as the job `souk`.
# `runbook` is a page that the package installs on each host, and that the repository has in docs/.
groups:
  - name: souk
    rules:
      # These three cover every trouble of `souk status`, also those that later releases add.
      - alert: SoukCriticalTrouble
        expr: max by (job, kind, page) (souk_troubles{severity="critical"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The shop has the trouble {{ $labels.kind }}. souk status says where, and what to do.'
          runbook: /usr/share/souk/docs/operating/troubles/{{ $labels.page }}.md

      - alert: SoukTrouble
        expr: max by (job, kind, page) (souk_troubles{severity="warning"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The shop has the trouble {{ $labels.kind }}. souk status says where, and what to do.'
          runbook: /usr/share/souk/docs/operating/troubles/{{ $labels.page }}.md

      - alert: SoukSlowRecovery
        expr: max by (job, kind, page) (souk_troubles{severity="info"}) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'The shop has the trouble {{ $labels.kind }}. souk status says where, and what to do.'
          runbook: /usr/share/souk/docs/operating/troubles/{{ $labels.page }}.md

      - alert: SoukNodeUnreachable
        expr: up{job="souk"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not respond. Restart it.'
          runbook: /usr/share/souk/docs/operating/troubles/dead-node.md

      # A visitor may be able to cause these two, so they are no troubles, and send the owners no email.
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

      # A failing renewal is a warning for weeks. This fires a week before a certificate of 90 days expires.
      - alert: SoukCertificateExpiring
        expr: souk_certificate_overdue_ratio > 0.75
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: 'The TLS certificate expires within days, has expired, or is missing. souk status shows why.'
          runbook: /usr/share/souk/docs/operating/troubles/no-certificate.md
