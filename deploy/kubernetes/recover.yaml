# Runs `souk recover` on the volume of a stopped node. Replace VOLUME with its claim, such as data-souk-0.
# See "End a hold" in docs/operating/kubernetes.md.
# Not checked: in a real cluster, or under podman.

apiVersion: batch/v1
kind: Job
metadata:
  name: souk-recover
spec:
  # Without a confirmation, the command fails on purpose, and a retry would not help.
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
        - name: recover
          image: example.com/souk:1.1.0-dev
          args: [recover, --data, /var/lib/souk]
          envFrom: [{ secretRef: { name: souk-backup, optional: true } }]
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
          persistentVolumeClaim: { claimName: VOLUME }
        # The backup key decrypts the backup, and the cluster secret verifies it.
        - name: secrets
          secret: { secretName: souk }
        - name: temporary
          emptyDir: {}
