---
# Source: zabd/templates/networkpolicy.yaml
# The ports between members have no authentication by default, so only members may reach them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: zabd
  labels:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: "zabd"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: "zabd"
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
              app.kubernetes.io/instance: "zabd"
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
    app.kubernetes.io/instance: "zabd"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: zabd
      app.kubernetes.io/instance: "zabd"

---
# Source: zabd/templates/services.yaml
# For clients: any voter that serves.
apiVersion: v1
kind: Service
metadata:
  name: zabd
  labels:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: "zabd"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: "zabd"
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
    app.kubernetes.io/instance: "zabd"
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: "zabd"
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
# Source: zabd/templates/size.yaml
# Tells the members through DNS how many voters are wanted. Nothing connects to it.
apiVersion: v1
kind: Service
metadata:
  name: zabd-size
  labels:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: "zabd"
spec:
  type: ExternalName
  externalName: 3.voters.invalid

---
# Source: zabd/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zabd
  labels:
    app.kubernetes.io/name: zabd
    app.kubernetes.io/instance: "zabd"
spec:
  replicas: 3
  serviceName: zabd-members
  # Start all pods at once: a member is ready only when a quorum runs.
  podManagementPolicy: Parallel
  minReadySeconds: 30
  updateStrategy:
    type: RollingUpdate
    # Only with the feature gate MaxUnavailableStatefulSet. The controller then replaces no pod, not even a broken one,
    # while this many are unavailable. So it may delete all at once, and the members take turns by themselves.
    rollingUpdate:
      maxUnavailable: 101
  selector:
    matchLabels:
      app.kubernetes.io/name: zabd
      app.kubernetes.io/instance: "zabd"
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: zabd
        app.kubernetes.io/name: zabd
        ensemble: zabd
      annotations:
        prometheus.io/port: "7000"
        prometheus.io/scrape: "true"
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
              app.kubernetes.io/instance: "zabd"
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: zabd
              app.kubernetes.io/instance: "zabd"
      containers:
        - name: zabd
          image: "zabd:0.7.0"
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
              readonly ORDINAL=${POD_NAME##*-}
              cluster_domain=$(sed -nE 's/^search.* svc(\.[^ ]*[^ .]).*/\1./p' /etc/resolv.conf)
              log() {
                  local text=${2//\\/\\\\}
                  text=${text//\"/\\\"}
                  if [[ $LOG_FORMAT == json ]]; then
                      printf '{"time":"%s","level":"%s","message":"%s"}\n' "$(date -u +%FT%T.%3NZ)" "$1" "${text//[[:cntrl:]]/ }"
                  else
                      echo "$(date +%FT%T.%3N) $1 $2"
                  fi
              }
              pause() {
                  sleep 1 &
                  wait $!
              }
              voter() { echo "$RELEASE-$1.$RELEASE-members.$POD_NAMESPACE.svc"; }
              observer() { echo "$RELEASE-observer-$1.$RELEASE-observers.$POD_NAMESPACE.svc"; }
              resolves() { { : >"/dev/udp/$1$cluster_domain/9"; } 2>/dev/null; }
              get() {
                  timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET $2 HTTP/1.0\r\nHost: localhost\r\n\r\n" >&3 &&
                      exec cat <&3' "$@" 2>/dev/null
              }
              serves() { [[ $(get "$1" 8080 /readyz) == HTTP/1.?\ 200* ]]; }
              has_had_leader() { [[ $(get "$1" 7000 /metrics) == *$'\nzabd_elections_total '[1-9]* ]]; }
              serving_voter() {
                  local other host
                  for other in {0..14}; do
                      host=$(voter "$other")
                      if [[ $host != "$POD_NAME".* ]] && resolves "$host" && serves "$host"; then echo "$host" && return; fi
                  done
                  return 1
              }
              if ! drill -v &>/dev/null; then
                  log error "the image has no drill, which this chart needs: set image.tag to 0.7.0 or later"
                  exit 1
              fi
              read_published_size() {
                  local key server response name=$RELEASE-size.$POD_NAMESPACE.svc${cluster_domain:-.cluster.local.}
                  local alias='\s([0-9]+)\sIN\sCNAME\s([0-9]{1,2})\.voters\.invalid\.'
                  while read -r key server _; do
                      [[ $key == nameserver ]] || continue
                      response=$(timeout 2 drill "$name" "@$server" CNAME 2>/dev/null) || continue
                      if [[ $response == *'rcode: NXDOMAIN'* ]]; then return 1; fi
                      [[ $response == *'rcode: NOERROR'* && $response =~ $'\n'"$name"$alias ]] || continue
                      published=${BASH_REMATCH[2]}
                      cache_seconds=$((BASH_REMATCH[1] > cache_seconds ? BASH_REMATCH[1] : cache_seconds))
                      return 0
                  done </etc/resolv.conf
                  return 1
              }
              read_size() { read_published_size && size=$published && [[ $size =~ ^[1-9][0-9]?$ ]]; }
              readonly wanted_file=/data/wanted-members record=/data/zabd/members inherited=/data/inherited-members
              readonly undeleted_port=2890
              readonly new_file=/data/.new-member new_port=2891
              is_observer() { ((FIRST_ID > 1)); }
              has_lines() { grep -qs '^server\.' "$@"; }
              server_lines() {
                  local number
                  for number; do echo "server.$((number + 1))=$(voter "$number"):2888:3888;2181"; done
                  for ((number = 0; number < OBSERVERS; number++)); do
                      echo "server.$((number + 101))=$(observer $number):2888:3888:observer;2181"
                  done
              }
              announces() {
                  timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && { read -rt 0.1 <&3; (($? > 128)); }' "$@" 2>/dev/null
              }
              announce_undeleted() {
                  nc -dlk "$POD_NAME" $undeleted_port &>/dev/null &
                  undeleted_announcer=$!
              }
              is_new() { announces "$1" $new_port; }
              mark_as_new() { touch $new_file; }
              unmark_as_new() {
                  if [[ -e $new_file ]]; then rm $new_file; fi
                  stop_announcing_new
              }
              announce_if_new() {
                  [[ -e $new_file ]] || return 0
                  nc -dlk "$POD_NAME" $new_port &>/dev/null &
                  new_announcer=$!
              }
              stop_announcing_new() {
                  if [[ -n ${new_announcer:-} ]]; then kill "$new_announcer" 2>/dev/null; fi
                  new_announcer=
              }
              with_undeleted() {
                  local other
                  for other in $(recorded_voters | sort -rn); do
                      if ((other >= $1)) && announces "$(voter "$other")" $undeleted_port; then echo $((other + 1)) && return; fi
                  done
                  echo "$1"
              }
              wanted_members_key() { echo "zabd.wantedMembersFile=$wanted_file"; }
              propose() {
                  local lines
                  lines=$(server_lines $(seq 0 $(($1 - 1))))
                  if [[ ! -e $wanted_file || $lines != "$(<$wanted_file)" ]]; then
                      echo "$lines" >$wanted_file.new && mv $wanted_file.new $wanted_file
                  fi
              }
              write_wanted_members() {
                  local size voters before=0 doubts=0 cache_seconds=0 grown=$SECONDS shrunk=$SECONDS asked opposite
                  while sleep 1; do
                      voters=$(recorded_voters | wc -l) asked=$SECONDS
                      if ((voters > before)); then grown=$SECONDS; elif ((voters < before)); then shrunk=$SECONDS; fi
                      before=$voters
                      if ! read_size; then
                          if ((++doubts == 60)); then log warning "cannot scale: DNS has no size for the Service $RELEASE-size"; fi
                          rm -f $wanted_file
                          continue
                      fi
                      if ((size < voters)); then size=$(with_undeleted "$size"); fi
                      doubts=0 opposite=$((size < voters ? grown : shrunk))
                      if ((size == voters || asked > opposite + cache_seconds + 1)); then propose "$size"; else rm -f $wanted_file; fi
                  done
              }
              prepare_members() {
                  rm -f $wanted_file
                  if [[ ! -d /data/zabd ]]; then
                      rm -f $inherited
                  elif has_lines $record && ! grep -qF ".$RELEASE-members.$POD_NAMESPACE.svc:" $record; then
                      mv $record $inherited
                  elif has_lines /data/zoo.cfg && ! grep -q wantedMembersFile /data/zoo.cfg; then
                      grep '^server\.' /data/zoo.cfg >$inherited
                  fi
              }
              forget_inherited_members() {
                  if [[ -e $inherited ]] && has_lines $record && serves "$POD_NAME"; then rm $inherited; fi
              }
              has_joined() { has_lines $inherited $record; }
              recorded_voters() {
                  local file=$record
                  if [[ -s $inherited ]]; then file=$inherited; fi
                  awk -F '[.=]' '/^$/ { exit } /^server\./ && !/:observer/ { print $2 - 1 }' $file 2>/dev/null | sort -n
              }
              votes() { ! is_observer && recorded_voters | grep -qx "$ORDINAL"; }
              serving_size() {
                  local host
                  host=$(serving_voter) || return
                  get "$host" 7000 /metrics | sed -n 's/^quorum_size //p' | grep -x '[1-9][0-9]*'
              }
              first_voters() {
                  local count size
                  if has_joined; then recorded_voters && return; fi
                  if ! count=$(serving_size) || ((FIRST_ID + ORDINAL == 1 && count == 1)); then
                      read_size || return
                      count=$size
                      while resolves "$(voter "$count")"; do ((++count)); done
                  fi
                  seq 0 $((count - 1))
              }
              lines_with_own() {
                  server_lines $1
                  is_observer || grep -qx "$ORDINAL" <<<"$1" ||
                      echo "server.$((ORDINAL + 1))=$(voter "$ORDINAL"):2888:3888:observer;2181"
              }
              first_lines() {
                  local voters version
                  voters=$(first_voters) || return
                  if version=$(grep -sm 1 '^version=[^0]' $inherited); then
                      lines_with_own "$voters" >"$inherited.${version#*=}"
                      echo "dynamicConfigFile=$inherited.${version#*=}"
                  else
                      lines_with_own "$voters"
                  fi
              }
              readonly leaving_port=2889 dns_cache_seconds_max=60 observer_patience_seconds=45
              is_uninstalled() {
                  local members=$RELEASE-members.$POD_NAMESPACE.svc
                  ! resolves "$members" && resolves kubernetes.default.svc && ! resolves "$members"
              }
              is_paused() {
                  local published
                  read_published_size && [[ $published == 0 && $(with_undeleted 0) == 0 ]]
              }
              must_stop() { [[ -e /data/stop-now ]] || is_uninstalled || is_paused; }
              is_surplus() {
                  local size
                  ! is_observer && read_size && ((ORDINAL >= size)) && ((ORDINAL >= $(with_undeleted "$size")))
              }
              is_irreplaceable() { has_joined && is_surplus && ! serving_voter >/dev/null; }
              leaves() { announces "$1" $leaving_port; }
              stays() { ! leaves "$1" && serves "$1"; }
              others() {
                  local other host found=0
                  awaited=
                  for other in "${@:4}"; do
                      if ((other == ORDINAL)); then continue; fi
                      host=$("$3" "$other")
                      if "$1" "$host"; then ((++found)); else awaited+=" ${host%%.*}"; fi
                  done
                  ((found >= $2))
              }
              take_turn() {
                  others serves "$@" || return
                  nc -dlk "$POD_NAME" "$leaving_port" &>/dev/null &
                  local announcer=$!
                  until leaves "$POD_NAME" || ! kill -0 "$announcer" 2>/dev/null; do sleep 0.05; done
                  if others stays "$@"; then return; fi
                  kill "$announcer" 2>/dev/null
                  return 1
              }
              needed_of() { echo $(($1 > 2 ? $1 / 2 + 1 : $1 - 1)); }
              voter_may_leave() {
                  local voters
                  mapfile -t voters < <(recorded_voters)
                  if is_surplus; then
                      awaited=" its removal from the ensemble"
                  elif ((${#voters[@]} == 2 && ORDINAL > 0 && $1 < dns_cache_seconds_max)); then
                      awaited=" DNS to confirm the number of replicas"
                  else
                      take_turn "$(needed_of ${#voters[@]})" voter "${voters[@]}" && return
                      awaited+=". If such a member needs other values to start, delete its pod"
                  fi
                  return 1
              }
              may_leave() {
                  if is_observer; then
                      (($1 >= observer_patience_seconds)) || take_turn $((OBSERVERS > 1)) observer $(seq 0 $((OBSERVERS - 1)))
                  elif votes; then
                      voter_may_leave "$1"
                  fi
              }
              await_turn() {
                  local began=$SECONDS served=$SECONDS unserved told=
                  while kill -0 "$1" 2>/dev/null && ! must_stop; do
                      forget_inherited_members
                      if serves "$POD_NAME"; then served=$SECONDS; fi
                      unserved=$((SECONDS - served))
                      if is_irreplaceable; then
                          awaited=" the other members"
                      elif ((unserved >= 10)) || may_leave $((SECONDS - began)); then
                          return
                      fi
                      if ! is_observer && [[ $awaited != "$told" ]]; then
                          log warning "asked to stop, but the quorum needs this member: waiting for$awaited"
                          told=$awaited
                      fi
                      sleep "0.$((RANDOM % 8 + 2))"
                  done
              }
              must_return() { ! must_stop && is_surplus && sleep 2 && is_irreplaceable; }
              runs() { kill -0 "$server" 2>/dev/null; }
              start_server() {
                  ZOO_MY_ID=$((FIRST_ID + ORDINAL)) ZOO_SERVERS=$lines ZOO_CFG_EXTRA="$ZOO_CFG_EXTRA $(wanted_members_key)" \
                      /docker-entrypoint.sh zkServer.sh start-foreground &
                  server=$!
              }
              stop_server() {
                  kill "$server"
                  { sleep 60 && kill -KILL "$server"; } &
                  local killer=$!
                  while runs; do wait "$server"; done
                  wait "$server"
                  exit_code=$?
                  kill $killer
              } 2>/dev/null
              await() {
                  if ! "${@:2}"; then
                      log info "waiting for $1"
                      until [[ -n $deleted ]] || "${@:2}"; do pause; done
                  fi
                  [[ -z $deleted ]] || exit 0
              }
              volume_is_free() { [[ ! -e /data/zabd/lock ]] || flock --nonblock /data/zabd/lock true; }
              read_lines() {
                  local found
                  found=$(first_lines) && lines=$found
              }
              restart_if_lines_are_outdated() {
                  local before=$lines
                  if has_joined || ! read_lines || [[ $lines == "$before" ]]; then return; fi
                  log info "restarting the server, because the ensemble that it is to join has changed"
                  stop_server
                  start_server
              }
              deleted='' undeleted_announcer=
              trap deleted=true TERM
              await "another pod to release the volume" volume_is_free
              rm -f /data/stop-now
              prepare_members
              if has_joined; then unmark_as_new; fi
              announce_if_new
              await "the Service $RELEASE-size to appear in DNS" read_lines
              announce_undeleted
              write_wanted_members &
              start_server
              for ((round = 1; ; round++)); do
                  if [[ -n $deleted ]]; then break; fi
                  runs || { wait "$server"; exit; }
                  forget_inherited_members
                  if has_joined; then unmark_as_new; fi
                  if ((round % 5 == 0)); then restart_if_lines_are_outdated; fi
                  pause
              done
              kill "$undeleted_announcer" 2>/dev/null
              stop_announcing_new
              while await_turn "$server"; stop_server; must_return; do start_server; done
              exit "$exit_code"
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
            - name: LOG_FORMAT
              value: text
            - name: ZOO_DATA_LOG_DIR
              value: /data
            - name: FIRST_ID
              value: "1"
            - name: OBSERVERS
              value: "0"
            - name: ZOO_STANDALONE_ENABLED
              value: "false"
            - name: ZOO_CFG_EXTRA
              value: >-
                quorumListenOnAllIPs=true
                reconfigEnabled=true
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
            exec:
              command:
                - /bin/bash
                - -c
                - |
                  readonly ORDINAL=${POD_NAME##*-}
                  cluster_domain=$(sed -nE 's/^search.* svc(\.[^ ]*[^ .]).*/\1./p' /etc/resolv.conf)
                  log() {
                      local text=${2//\\/\\\\}
                      text=${text//\"/\\\"}
                      if [[ $LOG_FORMAT == json ]]; then
                          printf '{"time":"%s","level":"%s","message":"%s"}\n' "$(date -u +%FT%T.%3NZ)" "$1" "${text//[[:cntrl:]]/ }"
                      else
                          echo "$(date +%FT%T.%3N) $1 $2"
                      fi
                  }
                  pause() {
                      sleep 1 &
                      wait $!
                  }
                  voter() { echo "$RELEASE-$1.$RELEASE-members.$POD_NAMESPACE.svc"; }
                  observer() { echo "$RELEASE-observer-$1.$RELEASE-observers.$POD_NAMESPACE.svc"; }
                  resolves() { { : >"/dev/udp/$1$cluster_domain/9"; } 2>/dev/null; }
                  get() {
                      timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET $2 HTTP/1.0\r\nHost: localhost\r\n\r\n" >&3 &&
                          exec cat <&3' "$@" 2>/dev/null
                  }
                  serves() { [[ $(get "$1" 8080 /readyz) == HTTP/1.?\ 200* ]]; }
                  has_had_leader() { [[ $(get "$1" 7000 /metrics) == *$'\nzabd_elections_total '[1-9]* ]]; }
                  serving_voter() {
                      local other host
                      for other in {0..14}; do
                          host=$(voter "$other")
                          if [[ $host != "$POD_NAME".* ]] && resolves "$host" && serves "$host"; then echo "$host" && return; fi
                      done
                      return 1
                  }
                  readonly served_file=/data/served-in-revision
                  awaits_revival() { [[ -n $REVIVED ]] && ! grep -qsx "$REVIVED" $served_file; }
                  lacks_vote() {
                      grep -qs '^server\.' /data/zabd/members &&
                          ! sed '/^$/q' /data/zabd/members | grep -q "^server\.$((ORDINAL + 1))=.*:participant"
                  }
                  if awaits_revival && has_had_leader "$POD_NAME"; then echo "$REVIVED" >$served_file; fi
                  if serves "$POD_NAME"; then
                      if lacks_vote; then
                          echo "this member serves, but has no vote"
                          exit 1
                      fi
                  elif ((ORDINAL > 0)) && { awaits_revival || lacks_vote; }; then
                      ! serving_voter
                  else
                      exit 1
                  fi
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
