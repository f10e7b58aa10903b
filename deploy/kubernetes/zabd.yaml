---
# Source: zabd/templates/networkpolicy.yaml
# The ports between members ask for no credentials, so only members may reach them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: zabd
  labels:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: zabd
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: zabd
      app.kubernetes.io/instance: zabd
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: zabd
              app.kubernetes.io/instance: zabd
    - ports:
        - port: client
    - ports:
        - port: metrics
        - port: admin

---
# Source: zabd/templates/poddisruptionbudget.yaml
# Drained nodes take their members away one after the other.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zabd
  labels:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: zabd
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: zabd
      app.kubernetes.io/instance: zabd

---
# Source: zabd/templates/services.yaml
# For clients: any member that serves.
apiVersion: v1
kind: Service
metadata:
  name: zabd
  labels:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: zabd
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: zabd
  ports:
    - name: client
      port: 2181
      targetPort: client
---
# Source: zabd/templates/services.yaml
# Gives each member a name. They need the names to form the ensemble, so before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: zabd-members
  labels:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: zabd
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: zabd
  ports:
    - name: client
      port: 2181
    - name: quorum
      port: 2888
    - name: election
      port: 3888
    - name: metrics
      port: 7000
    - name: admin
      port: 8080

---
# Source: zabd/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zabd
  labels:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: zabd
spec:
  replicas: 3
  serviceName: zabd-members
  # All at once: a member is ready only when a quorum runs.
  podManagementPolicy: Parallel
  minReadySeconds: 30
  selector:
    matchLabels:
      app.kubernetes.io/name: zabd
      app.kubernetes.io/instance: zabd
  template:
    metadata:
      labels:
        app.kubernetes.io/name: zabd
        app.kubernetes.io/instance: zabd
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7000"
    spec:
      automountServiceAccountToken: false
      # The variables of a service's links would be taken for settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # A node that is being drained does not count as an empty one.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: zabd
              app.kubernetes.io/instance: zabd
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: zabd
              app.kubernetes.io/instance: zabd
      containers:
        - name: zabd
          image: "zabd:0.3.0"
          imagePullPolicy: IfNotPresent
          # Member N+1 is pod N.
          command:
            - /bin/sh
            - -c
            - ZOO_MY_ID=$((${POD_NAME##*-} + 1)) exec /docker-entrypoint.sh zkServer.sh start-foreground
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: ZOO_SERVERS
              value: >-
                server.1=zabd-0.zabd-members.$(POD_NAMESPACE).svc:2888:3888;2181
                server.2=zabd-1.zabd-members.$(POD_NAMESPACE).svc:2888:3888;2181
                server.3=zabd-2.zabd-members.$(POD_NAMESPACE).svc:2888:3888;2181
            - name: ZOO_CFG_EXTRA
              value: >-
                quorumListenOnAllIPs=true
                metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
            - name: ZOO_DATA_LOG_DIR
              value: /data
            - name: ZOO_LOG_DIR
              value: /data/logs
          ports:
            - name: client
              containerPort: 2181
            - name: quorum
              containerPort: 2888
            - name: election
              containerPort: 3888
            - name: metrics
              containerPort: 7000
            - name: admin
              containerPort: 8080
          # Reading the data at the start may take minutes.
          startupProbe:
            httpGet:
              path: /livez
              port: admin
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 900
          # A member without a quorum is alive: to restart it would not help.
          livenessProbe:
            httpGet:
              path: /livez
              port: admin
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: admin
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: data
              mountPath: /data
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 10Gi
