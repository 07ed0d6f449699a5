# Three servers, each with a balancer and a gateway. They need the Secret "synod": see docs/how-to/containers.md.

# The chat, for your Ingress.
apiVersion: v1
kind: Service
metadata:
  name: synod-web
spec:
  selector:
    app.kubernetes.io/name: synod
  ports:
    - { name: web, port: 80, targetPort: web }
---
# The names in cluster.json: synod-0.synod and so on.
apiVersion: v1
kind: Service
metadata:
  name: synod
spec:
  clusterIP: None
  # A server becomes ready only after it has reached the others.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: synod
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: synod
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: synod
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: synod
spec:
  serviceName: synod
  # The servers are those in cluster.json, so another number does not change the cluster.
  replicas: 3
  # One server alone never becomes ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: synod
  template:
    metadata:
      labels:
        app.kubernetes.io/name: synod
    spec:
      automountServiceAccountToken: false
      # Service links would set variables that begin with SYNOD_.
      enableServiceLinks: false
      # The pod's first process then collects orphaned processes.
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: synod
            - weight: 50
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: synod
      initContainers:
        # Copies this pod's keys. With an empty volume, it waits for a pod that has data, a restore, or "synod kubernetes found".
        - name: prepare
          # Put the image that you have built here, and below.
          image: registry.example.org/synod:TAG
          args: [kubernetes, prepare, --secret, /etc/synod, --host, $(POD).synod]
          env:
            - name: POD
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: secret, mountPath: /etc/synod, readOnly: true }
            - { name: home, mountPath: /var/lib/synod }
            - { name: data, mountPath: /var/lib/synod/data }
            - { name: scratch, mountPath: /var/tmp }
      containers:
        - name: synod
          image: registry.example.org/synod:TAG
          args: [run, --metrics, "[::]:9741", --metrics-token-file, /var/lib/synod/keys/metrics.token]
          ports:
            - { name: web, containerPort: 6680 }
            - { name: server, containerPort: 9741 }
            - { name: balancer, containerPort: 9742 }
            - { name: gateway, containerPort: 9743 }
          # No requests are sent here before the gateway listens.
          startupProbe:
            tcpSocket: { port: web }
            periodSeconds: 2
            failureThreshold: 60
          # Ready means that the server votes. Updates and the disruption budget wait for that before they stop another pod.
          readinessProbe:
            httpGet: { path: /readyz, port: server }
            # A new pod has a new address, and DNS gives the others the old one for up to 30 s. Until then it cannot replace a pod.
            initialDelaySeconds: 35
            periodSeconds: 2
            timeoutSeconds: 2
          # synod run restarts a stuck process by itself, so this is the last resort. The server is not asked: it may be replaying a long journal.
          livenessProbe:
            httpGet: { path: /healthz, port: balancer }
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            # Proxies need a moment to learn that the pod is going.
            preStop:
              exec:
                command: [sleep, "5"]
          resources:
            requests: { cpu: 250m, memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: home, mountPath: /var/lib/synod }
            - { name: data, mountPath: /var/lib/synod/data }
            - { name: scratch, mountPath: /var/tmp }
      volumes:
        - name: secret
          # 288 is the mode 0440.
          secret: { secretName: synod, defaultMode: 288 }
        - name: home
          emptyDir: { medium: Memory }
        # For restoring and checking backups.
        - name: scratch
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
