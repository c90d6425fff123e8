# Proves every night that the bucket can be restored. Alert on failed jobs. See docs/operating.md.
# Checked: the container's command, by a test. Not checked: in a real cluster.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: souk-verify
spec:
  schedule: '17 3 * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 21600
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            fsGroup: 1000
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: verify
              image: example.com/souk:1.0.0-rc.1
              args: [backup, verify]
              # An idle shop uploads nothing, so only its nodes can tell an old copy from a stale one.
              env: [{ name: SOUK_URL, value: 'http://souk' }]
              envFrom: [{ secretRef: { name: souk-backup } }]
              resources:
                requests: { cpu: 500m, memory: 1Gi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              # Holds the restored databases.
              volumeMounts: [{ name: temporary, mountPath: /tmp }]
          volumes:
            - name: temporary
              emptyDir: {}
