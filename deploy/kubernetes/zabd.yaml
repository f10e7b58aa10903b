---
# Source: zabd/templates/networkpolicy.yaml
# The ports between members have no authentication by default, so only members may reach them.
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
      app.kubernetes.io/instance: zabd
    matchExpressions:
      - key: app.kubernetes.io/name
        operator: In
        values: [zabd, zabd-observer]
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/instance: zabd
            matchExpressions:
              - key: app.kubernetes.io/name
                operator: In
                values: [zabd, zabd-observer]
    - ports:
        - port: client
    - ports:
        - port: metrics
        - port: admin

---
# Source: zabd/templates/poddisruptionbudget.yaml
# Node drains evict one member at a time.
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
# For clients: any voter that serves.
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
# Gives each member a DNS name, even before it is ready: members need these names to form the ensemble.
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
# Source: zabd/templates/services.yaml
# Its name tells a deleted member how many voters are wanted now, and so which ones it has to wait for.
apiVersion: v1
kind: Service
metadata:
  name: zabd-voters-3
  labels:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: zabd
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: zabd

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
  # Start all pods at once: a member is ready only when a quorum runs.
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
        # Prometheus copies it to the metrics, where the alerts and the dashboard look for it.
        ensemble: "zabd"
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7000"
    spec:
      automountServiceAccountToken: false
      # The environment variables of service links would be mistaken for settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # 30 days. A deleted member keeps serving for as long as the quorum needs it.
      terminationGracePeriodSeconds: 2592000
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
          image: "zabd:0.5.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          command:
            - /bin/bash
            - -c
            - |
              log() {
                  local text=${2//\\/\\\\}
                  text=${text//\"/\\\"}
                  if [[ $LOG_FORMAT == json ]]; then
                      printf '{"time":"%s","level":"%s","message":"%s"}\n' "$(date -u +%FT%T.%3NZ)" "$1" "${text//[[:cntrl:]]/ }"
                  else
                      echo "$(date +%FT%T.%3N) $1 $2"
                  fi
              }
              voter() { echo "$RELEASE-$1.$RELEASE-members.$POD_NAMESPACE.svc"; }
              get() {
                  timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET $2 HTTP/1.0\r\nHost: localhost\r\n\r\n" >&3 &&
                      exec cat <&3' "$@" 2>/dev/null
              }
              serves() { [[ $(get "$1" 8080 /readyz) == HTTP/1.?\ 200* ]]; }
              needed_of() { echo $(($1 > 2 ? $1 / 2 + 1 : $1 - 1)); }
              readonly ordinal=${POD_NAME##*-} leaving_port=2889 stop_file=/data/stop-now
              resolves() { { : >"/dev/udp/$1.svc/9"; } 2>/dev/null; }
              wanted_voters() {
                  local count members=$RELEASE-members.$POD_NAMESPACE
                  if ! resolves "$members" && resolves kubernetes.default && ! resolves "$members"; then
                      echo 0
                      return 0
                  fi
                  for count in "$VOTERS" {1..15} "$VOTERS"; do
                      if resolves "$RELEASE-voters-$count.$POD_NAMESPACE"; then break; fi
                  done
                  echo "$count"
              }
              leaves() {
                  timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && { read -rt 0.1 <&3; (($? > 128)); }' "$1" "$leaving_port" \
                      2>/dev/null
              }
              stays() { ! leaves "$1" && serves "$1"; }
              serves_or_looks() { serves "$1" || [[ $(get "$1" 8080 /readyz) == *"there is no leader"* ]]; }
              others() {
                  local other found=0
                  missing=
                  for ((other = 0; other < $2; other++)); do
                      if ((other == ordinal)); then continue; fi
                      if "$1" "$(voter "$other")"; then ((++found)); else missing+=" $RELEASE-$other"; fi
                  done
                  ((found >= $3))
              }
              take_turn() {
                  others serves "$@" || return 1
                  nc -dlk "$POD_NAME" "$leaving_port" &>/dev/null &
                  local announcer=$!
                  until leaves "$POD_NAME" || ! kill -0 "$announcer" 2>/dev/null; do sleep 0.05; done
                  if others stays "$@"; then return 0; fi
                  kill "$announcer" 2>/dev/null
                  return 1
              }
              may_leave() {
                  local wanted
                  wanted=$(wanted_voters)
                  if ((wanted == 0)); then
                      true
                  elif ((wanted > VOTERS)) && ! serves "$(voter "$VOTERS")"; then
                      true
                  elif ((wanted >= VOTERS)); then
                      take_turn "$VOTERS" "$(needed_of "$VOTERS")"
                  elif ((ordinal >= wanted)); then
                      others serves_or_looks "$wanted" "$wanted" && others serves "$wanted" $((wanted - 1))
                  else
                      missing=" the end of $RELEASE-$wanted"
                      ! serves "$(voter "$wanted")" && take_turn "$wanted" $((wanted - 1))
                  fi
              }
              await_turn() {
                  local served=$SECONDS told=
                  while kill -0 "$server" 2>/dev/null && [[ ! -e $stop_file ]] && ! may_leave; do
                      if serves "$POD_NAME"; then served=$SECONDS; elif ((SECONDS - served >= 10)); then break; fi
                      if [[ $missing != "$told" ]]; then
                          log warning "asked to stop, but the quorum needs this member: waiting for$missing"
                          told=$missing
                      fi
                      sleep "0.$((RANDOM % 8 + 2))"
                  done
              }
              await_end() {
                  while kill -0 "$server"; do wait "$server"; done 2>/dev/null
                  wait "$server" 2>/dev/null
                  exit $?
              }
              stop() {
                  trap : TERM
                  [[ -n ${server:-} ]] || exit 0
                  if ((FIRST_ID <= VOTERS)); then await_turn; fi
                  kill "$server" 2>/dev/null
                  { sleep 60 && kill -KILL "$server"; } &
                  await_end
              }
              trap stop TERM
              rm -f $stop_file
              ZOO_MY_ID=$((FIRST_ID + ordinal)) /docker-entrypoint.sh zkServer.sh start-foreground &
              server=$!
              await_end
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: RELEASE
              value: "zabd"
            - name: VOTERS
              value: "3"
            - name: LOG_FORMAT
              value: text
            - name: ZOO_DATA_LOG_DIR
              value: /data
            - name: FIRST_ID
              value: "1"
            - name: ZOO_SERVERS
              value: >-
                server.1=zabd-0.zabd-members.$(POD_NAMESPACE).svc:2888:3888;2181
                server.2=zabd-1.zabd-members.$(POD_NAMESPACE).svc:2888:3888;2181
                server.3=zabd-2.zabd-members.$(POD_NAMESPACE).svc:2888:3888;2181
            - name: ZOO_CFG_EXTRA
              value: >-
                quorumListenOnAllIPs=true
                metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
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
            terminationGracePeriodSeconds: 60
          # A member without a quorum is alive: restarting it would not help.
          livenessProbe:
            httpGet:
              path: /livez
              port: admin
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 60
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
