# Restores the shop from its bucket onto the volume of the first node, before souk.yaml is applied.
# See docs/operating/kubernetes.md.
# `npm run test:containers` gives this file to a real API server, and runs its pod under podman.
# Not checked: in a real cluster.

# The StatefulSet adopts the claim by this name. A restore needs about twice the shop's size, and three times with --to.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-souk-0
  labels: { app.kubernetes.io/name: souk }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 10Gi } }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: souk-restore
spec:
  # A restore that is refused needs a decision, not a retry.
  backoffLimit: 0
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
        - name: restore
          image: example.com/souk:1.1.0-dev
          # To go back, add '--to=2027-01-31T14:05:00Z'. The job then lists the orders that would be lost, and fails without --yes.
          # This makes a copy, for a rehearsal. With --take-over instead, the old shop stops for good.
          args: [restore, $(SOUK_BACKUP_TO), --data, /var/lib/souk, --copy]
          envFrom: [{ secretRef: { name: souk-backup } }]
          resources:
            requests: { cpu: 500m, memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/souk }
            - { name: secrets, mountPath: /etc/souk, readOnly: true }
            - { name: temporary, mountPath: /tmp }
      volumes:
        - name: data
          persistentVolumeClaim: { claimName: data-souk-0 }
        # The backup key decrypts the backup, and the cluster secret lets a takeover stop the old shop.
        - name: secrets
          secret: { secretName: souk }
        - name: temporary
          emptyDir: {}
