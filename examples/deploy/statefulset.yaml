# Three nodes with the embedded Raft, and a replicated journal on the volume of each one.
#
#   kubectl create secret generic ledger \
#     --from-literal=secret=$(openssl rand -hex 16) --from-literal=token=$(openssl rand -hex 16)
#   kubectl apply -f statefulset.yaml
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
              host = "$any"
              advertise = "$POD_NAME.ledger:25520"  # a pod keeps its name, but not its IP address
              seed_nodes = ["ledger-0.ledger:25520", "ledger-1.ledger:25520", "ledger-2.ledger:25520"]
              secret_file = "/etc/ledger/secret"
              version = "${VERSION:?build the image with --build-arg VERSION=1.0.0}"
              data_dir = "/var/lib/ledger/cluster"

              [observe]
              host = "$any"
              port = 9464
              token_file = "/etc/ledger/token"
              END
              exec ledger node --config /run/ledger/casty.toml --journal sqlite:/var/lib/ledger/node.sqlite
          env:
            - name: XDG_RUNTIME_DIR  # for the socket of the program casty
              value: /run/ledger
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - name: POD_NAME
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
            - {name: secrets, mountPath: /etc/ledger}
            - {name: run, mountPath: /run/ledger}
            - {name: data, mountPath: /var/lib/ledger}
      volumes:
        - name: secrets
          secret:
            secretName: ledger
            items: [{key: secret, path: secret}, {key: token, path: token}]
        - name: run
          emptyDir: {medium: Memory}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
