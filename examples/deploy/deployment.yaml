# Any number of nodes, whose agreed log and journal are in PostgreSQL.
#
#   kubectl create secret generic ledger --from-literal=password=PASSWORD_OF_THE_DATABASE \
#     --from-literal=secret=$(openssl rand -hex 16) --from-literal=token=$(openssl rand -hex 16)
#   kubectl apply -f deployment.yaml
#   kubectl scale deployment ledger --replicas=5
apiVersion: v1
kind: ConfigMap
metadata: {name: ledger}
data:
  casty.toml: |
    [system]
    name = "ledger"

    [cluster]
    host = "@POD@"
    secret = "@SECRET@"

    [cluster.log]
    engine = "postgres"
    conninfo = "dbname=ledger"  # libpq takes the rest from the environment

    [observe]
    host = "0.0.0.0"
    port = 9464
    token_file = "/etc/token/token"
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: ledger}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: ledger}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: ledger}
spec:
  replicas: 3
  minReadySeconds: 10
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app: ledger}
  template:
    metadata:
      labels: {app: ledger}
    spec:
      terminationGracePeriodSeconds: 40  # the phases of the termination take at most 37 s
      securityContext: {runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: ledger}
      containers:
        - name: ledger
          image: ledger
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -ec
            - |
              sed -e "s/@POD@/$POD/" -e "s/@SECRET@/$SECRET/" /etc/ledger/casty.toml >/run/ledger/casty.toml
              exec ledger node --config /run/ledger/casty.toml --journal postgres:dbname=ledger
          env:
            - name: XDG_RUNTIME_DIR  # for the socket of the program casty
              value: /run/ledger
            - name: SECRET
              valueFrom:
                secretKeyRef: {name: ledger, key: secret}
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - {name: PGHOST, value: postgres}
            - {name: PGUSER, value: ledger}
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef: {name: ledger, key: password}
          ports:
            - {name: cluster, containerPort: 25520}
            - {name: observe, containerPort: 9464}
          # /alive does not depend on the cluster, so an outage restarts no pod.
          startupProbe:
            httpGet: {path: /alive, port: observe}
            periodSeconds: 2
            failureThreshold: 45
          livenessProbe:
            httpGet: {path: /alive, port: observe}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /ready, port: observe}
            periodSeconds: 2
          resources:
            requests: {cpu: "1", memory: 512Mi}
          volumeMounts:
            - {name: config, mountPath: /etc/ledger}
            - {name: token, mountPath: /etc/token}
            - {name: run, mountPath: /run/ledger}
      volumes:
        - name: config
          configMap: {name: ledger}
        - name: token
          secret:
            secretName: ledger
            items: [{key: token, path: token}]
        - name: run
          emptyDir: {medium: Memory}
