# Any number of nodes, whose agreed log and journal are in PostgreSQL.
#
#   kubectl create secret generic ledger --from-literal=password=PASSWORD_OF_THE_DATABASE \
#     --from-literal=secret=$(openssl rand -hex 16) --from-literal=token=$(openssl rand -hex 16)
#   kubectl apply -f deployment.yaml
#   kubectl scale deployment ledger --replicas=5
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
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: ledger}
      containers:
        - name: ledger
          image: ledger:1.0.0
          imagePullPolicy: IfNotPresent
          securityContext:  # for the Pod Security level "restricted"
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          command:
            - sh
            - -ec
            - |
              case $POD_IP in *:*) any=:: ;; *) any=0.0.0.0 ;; esac
              cat >/run/ledger/casty.toml <<END
              [system]
              name = "ledger"

              [cluster]
              host = "$POD_IP"
              secret_file = "/etc/ledger/secret"
              version = "${VERSION:?build the image with --build-arg VERSION=1.0.0}"

              [cluster.log]
              engine = "postgres"
              conninfo = "dbname=ledger"  # libpq takes the rest from the environment

              [observe]
              host = "$any"
              port = 9464
              token_file = "/etc/ledger/token"
              END
              exec ledger node --config /run/ledger/casty.toml --journal postgres:dbname=ledger
          env:
            - name: XDG_RUNTIME_DIR  # for the socket of the program casty
              value: /run/ledger
            - name: POD_IP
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
            - {name: secrets, mountPath: /etc/ledger}
            - {name: run, mountPath: /run/ledger}
      volumes:
        - name: secrets
          secret:
            secretName: ledger
            items: [{key: secret, path: secret}, {key: token, path: token}]
        - name: run
          emptyDir: {medium: Memory}
