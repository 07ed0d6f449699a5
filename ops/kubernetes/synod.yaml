# Three servers, each with a balancer and a gateway. They need the Secret "synod": see docs/how-to/containers.md.

# The Service of the web app and the API. ingress.yaml has the routes to it.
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
# The headless Service that gives the pods the DNS names in cluster.json: synod-0.synod and so on.
apiVersion: v1
kind: Service
metadata:
  name: synod
spec:
  clusterIP: None
  # Publish pods that are not ready, because a server becomes ready only after it has reached the others.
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
  # This must match the servers in cluster.json. Scaling the StatefulSet does not add or remove members of the cluster.
  replicas: 3
  # Start all pods at once, because a server does not become ready without a majority.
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
      # Service links would set environment variables that begin with SYNOD_, which Synod could take for its own settings.
      enableServiceLinks: false
      # With a shared process namespace, the pod's pause process reaps orphaned processes.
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
        # Copies this pod's keys from the Secret. If the data volume is empty, it waits until another pod has data, a backup
        # is restored, or you bootstrap a new cluster with "synod kubernetes found".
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
          # The startup probe keeps requests away from the pod until its gateway listens.
          startupProbe:
            tcpSocket: { port: web }
            periodSeconds: 2
            failureThreshold: 60
          # Ready means that the server votes. Updates and the disruption budget wait for that before they stop another pod.
          readinessProbe:
            httpGet: { path: /readyz, port: server }
            # A new pod has a new address, and DNS gives the other pods the old one for up to 30 s. Delay readiness until then,
            # so that no other pod is stopped while this one is still unreachable.
            initialDelaySeconds: 35
            periodSeconds: 2
            timeoutSeconds: 2
          # synod run restarts a stuck process by itself, so this probe is the last resort. It asks the balancer, because the
          # server may be busy replaying a long journal.
          livenessProbe:
            httpGet: { path: /healthz, port: balancer }
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            # Wait before stopping, so that proxies have time to stop sending requests to this pod.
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
        # Temporary space for restoring and checking backups.
        - name: scratch
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
