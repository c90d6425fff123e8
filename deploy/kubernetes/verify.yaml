# Proves every night that the bucket can be restored. Alert on failed jobs. See docs/operating/kubernetes.md.
# `npm run test:containers` gives this file to a real API server, and runs its pod under podman.
# Not checked: in a real cluster.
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
              image: example.com/souk:1.1.0-dev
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
              volumeMounts:
                - { name: backup-key, mountPath: /etc/souk, readOnly: true }
                # Holds the restored databases.
                - { name: temporary, mountPath: /tmp }
          volumes:
            # Optional, because a backup that is not encrypted has no key.
            - name: backup-key
              secret: { secretName: souk, items: [{ key: backup-key, path: backup-key }], optional: true }
            - name: temporary
              emptyDir: {}
