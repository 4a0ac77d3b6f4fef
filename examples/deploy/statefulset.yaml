# Three nodes with the embedded Raft, and a replicated journal on the volume of each one.
#
#   kubectl create secret generic ledger \
#     --from-literal=secret=$(openssl rand -hex 16) --from-literal=token=$(openssl rand -hex 16)
#   kubectl apply -f statefulset.yaml
apiVersion: v1
kind: ConfigMap
metadata: {name: ledger}
data:
  casty.toml: |
    [system]
    name = "ledger"

    [cluster]
    host = "0.0.0.0"
    advertise = "@POD@.ledger:25520"  # a pod keeps its name, but not its IP address
    seed_nodes = ["ledger-0.ledger:25520", "ledger-1.ledger:25520", "ledger-2.ledger:25520"]
    secret = "@SECRET@"
    data_dir = "/var/lib/ledger/cluster"
    waits_for_started = true  # no account begins empty because a volume is slow

    [observe]
    host = "0.0.0.0"
    port = 9464
    token_file = "/etc/token/token"
---
apiVersion: v1
kind: Service
metadata: {name: ledger}
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # no pod is ready before the pods have found each other
  selector: {app: ledger}
  ports:
    - {name: cluster, port: 25520}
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
kind: StatefulSet
metadata: {name: ledger}
spec:
  serviceName: ledger
  replicas: 3
  podManagementPolicy: Parallel  # the first pod waits for the other founders
  minReadySeconds: 10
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
              exec ledger node --config /run/ledger/casty.toml --journal sqlite:/var/lib/ledger/node.sqlite
          env:
            - name: XDG_RUNTIME_DIR  # for the socket of the program casty
              value: /run/ledger
            - name: SECRET
              valueFrom:
                secretKeyRef: {name: ledger, key: secret}
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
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
            - {name: data, mountPath: /var/lib/ledger}
      volumes:
        - name: config
          configMap: {name: ledger}
        - name: token
          secret:
            secretName: ledger
            items: [{key: token, path: token}]
        - name: run
          emptyDir: {medium: Memory}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
