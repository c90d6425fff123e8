# Three nodes of Souk on Kubernetes; docs/operating/kubernetes.md says how to start them.
# `npm run test:containers` gives this file to a real API server, and runs its pods under podman.
# Not checked: in a real cluster.

# The Service for your Ingress. It routes to ready nodes only. Let the Ingress block /metrics, /cluster and
# /api/cluster for shoppers, because they need no login.
apiVersion: v1
kind: Service
metadata:
  name: souk
  labels: { app.kubernetes.io/name: souk }
spec:
  selector: { app.kubernetes.io/name: souk }
  ports: [{ name: http, port: 80, targetPort: http }]
---
# The headless Service for peer discovery. Nodes must connect before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: souk-peers
  labels: { app.kubernetes.io/name: souk }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: souk }
  ports: [{ name: p2p, port: 9080, targetPort: p2p }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: souk
  labels: { app.kubernetes.io/name: souk }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app.kubernetes.io/name: souk } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: souk
  labels: { app.kubernetes.io/name: souk }
spec:
  serviceName: souk-peers
  replicas: 3
  # Start all pods together, because bootstrap waits for all of them.
  podManagementPolicy: Parallel
  # During an upgrade, lets a node catch up with the log before the next one stops.
  minReadySeconds: 10
  selector: { matchLabels: { app.kubernetes.io/name: souk } }
  template:
    metadata:
      labels: { app.kubernetes.io/name: souk }
    spec:
      # SOUK_STOP_DELAY, plus at most 20 s for the graceful shutdown.
      terminationGracePeriodSeconds: 35
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector: { matchLabels: { app.kubernetes.io/name: souk } }
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: souk } }
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: souk
          image: example.com/souk:1.1.0-dev
          # The settings of continuous backup. Without this secret, the shop has no backup.
          envFrom: [{ secretRef: { name: souk-backup, optional: true } }]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: SOUK_P2P_PUBLIC, value: $(POD_NAME).souk-peers:9080 }
            - { name: SOUK_JOIN, value: souk-peers:9080 }
            # For email, which alerts need too, add the key smtp-url to the secret, and this line:
            # - { name: SOUK_SMTP_URL_FILE, value: /etc/souk/smtp-url }
            # For a heartbeat to your monitor, add the key heartbeat-url, and this line:
            # - { name: SOUK_HEARTBEAT_URL_FILE, value: /etc/souk/heartbeat-url }
            # Must be a majority of the nodes, to prevent split brain.
            - { name: SOUK_EXPECT, value: '3' }
            - { name: SOUK_PUBLIC_URL, value: https://shop.example }
            # The IP ranges of the Ingress.
            - { name: SOUK_TRUSTED_PROXY, value: 10.0.0.0/8 }
            # Long enough for every load balancer to notice that the pod is terminating.
            - { name: SOUK_STOP_DELAY, value: 10s }
            # Kubernetes 1.35 and newer give pods this label. Without it the node has no zone.
            - name: SOUK_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: p2p, containerPort: 9080 }
          # A node that repairs its databases may take minutes before it responds.
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            failureThreshold: 2
          resources:
            requests: { cpu: 500m, memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/souk }
            - { name: secrets, mountPath: /etc/souk, readOnly: true }
            # Temporary storage for uploaded imports.
            - { name: temporary, mountPath: /tmp }
      volumes:
        - name: secrets
          secret: { secretName: souk }
        - name: temporary
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
