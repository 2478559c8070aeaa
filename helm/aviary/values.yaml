# The values have the names of Bitnami's ZooKeeper chart, so a release of that chart can be upgraded in place.
# Documentation/Guides/KUBERNETES.md is the guide. 'make manual' copies these comments into the reference.

# The number of servers. Change it at any time; the members follow. Three survive one failure, five survive two.
# The default is that of Bitnami's chart, so that an upgrade keeps the size of a release.
replicaCount: 1

image:
  registry: ""
  repository: aviary
  # Default: the version of the chart.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Objects are named RELEASE-zookeeper, or RELEASE if that has the word zookeeper in it.
nameOverride: ""
fullnameOverride: ""
namespaceOverride: ""
clusterDomain: cluster.local
commonLabels: {}
commonAnnotations: {}
# Further objects.
extraDeploy: []

# --- The servers

# Any key of zoo.cfg, such as `jute.maxbuffer: 4194304`. Most changes restart the pods one by one.
config: {}
# Pods take new limits without a restart. `auto` is off with an image.tag or image.digest, which may name an older release.
liveSettings: auto
tickTime: 2000
initLimit: 10
syncLimit: 5
maxClientCnxns: 60
maxSessionTimeout: 40000
snapCount: 100000
preAllocSize: 65536
# Default: the words that are cheap and show no session ids.
fourlwCommandsWhitelist: ""
autopurge:
  snapRetainCount: 10
  # Hours; 0 keeps all files.
  purgeInterval: 1
logLevel: INFO
# Only -Dzookeeper.KEY=VALUE and -Djute.maxbuffer=… have an effect.
jvmFlags: ""
# With `backup.remote`, the backup gets these variables too.
extraEnvVars: []
extraEnvVarsCM: ""
extraEnvVarsSecret: ""

# client, follower and election cannot change after the installation. `service.ports` can.
containerPorts:
  client: 2181
  tls: 3181
  follower: 2888
  election: 3888
  adminServer: 8080
  metrics: 9141

# --- Storage. Kubernetes refuses later changes of these values.

persistence:
  # Without it, the data of a server is deleted with its pod.
  enabled: true
  storageClass: ""
  size: 8Gi
  accessModes: [ReadWriteOnce]
  annotations: {}
  labels: {}
  selector: {}
  dataLogDir:
    size: 8Gi
    selector: {}
# A path such as /datalog gives the transaction log a volume of its own.
dataLogDir: ""

# --- Resources and scheduling

# Default: requests of 100m CPU and 128Mi, and no limits. A server keeps all data in memory.
# The data may take three quarters of a memory limit, less 32Mi. Beyond that, writes that add data are refused.
resources: {}
# In place of `resources`: nano, micro, small, medium, large, xlarge or 2xlarge, as in Bitnami's chart.
resourcesPreset: none
# soft: prefer one server for each node; hard: require it; "": neither. `affinity` replaces it.
podAntiAffinityPreset: soft
affinity: {}
# Default: spread over zones as far as possible.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
schedulerName: ""
# A pod exits within seconds, but serves on for this long while the quorum needs it. Default: 300; with `sidecars`, 120.
# The drain of a dead node waits as long.
terminationGracePeriodSeconds: ""
# How long DNS can give the old address of a pod. A roll waits so long after each pod. 0 if no client uses the pods' names.
dnsCacheSeconds: 30
minReadySeconds: 0
revisionHistoryLimit: 10
updateStrategy:
  type: RollingUpdate
pdb:
  create: true
  maxUnavailable: 1
  minAvailable: ""

podLabels: {}
podAnnotations: {}
hostAliases: []
dnsPolicy: ""
dnsConfig: {}
initContainers: []
sidecars: []
extraVolumes: []
extraVolumeMounts: []

# --- Security

podSecurityContext:
  enabled: true
  fsGroup: 1001
  fsGroupChangePolicy: OnRootMismatch
containerSecurityContext:
  enabled: true
  runAsUser: 1001
  runAsGroup: 1001
  runAsNonRoot: true
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities:
    drop: [ALL]
  seccompProfile:
    type: RuntimeDefault

# The account may read the administrator's password. With `create: false`, name one that no other pod uses; `default` is refused.
serviceAccount:
  create: true
  name: ""
  annotations: {}

# The login that may change the members. By default, the first pod makes a password in the Secret NAME-operator.
admin:
  # A Secret whose key `credential` is user:password.
  existingSecret: ""

# The servers prove a secret to each other, which the first pod makes in the Secret NAME-servers. Turn it off before you go back to an image of 0.4.
serverSecret: true

# Logins with user and password (SASL). Lists are separated by commas.
auth:
  client:
    enabled: false
    serverUsers: ""
    # A Secret whose key `server-password` lists the passwords. Or write them into serverPasswords.
    existingSecret: ""
    serverPasswords: ""
  quorum:
    enabled: false
    learnerUser: ""
    serverUsers: ""
    # A Secret with the keys `quorum-learner-password` and `quorum-server-password`. Or write the next two values.
    existingSecret: ""
    learnerPassword: ""
    serverPasswords: ""

# The applications by name, as in {solr: {path: /solr, quota: {znodes: 100000}}}. Each owns its subtree, and no other client is served.
# With tls.auto, each finds its certificate in the Secret NAME-app-APPLICATION. To serve every client again, write `off`.
applications: null

tls:
  # TLS for clients and between the servers, at the usual ports. Clients need a certificate. The pods make a CA in the
  # Secret NAME-ca, and renew their own certificates.
  auto: false
  # To turn on TLS in a running release without an outage, upgrade three times: accepted, preferred, required.
  stage: required
  # Further names and addresses for these certificates, such as that of a load balancer.
  extraNames: []
  # The serial numbers of revoked client certificates, in quotes. A revoked one stays so.
  revoked: []
  # In place of `auto`: certificates of your own.
  client:
    enabled: false
    # A Secret of the type kubernetes.io/tls with tls.crt, tls.key and ca.crt, as cert-manager writes it.
    secretName: ""
    # Whether clients must show a certificate: none, want or need. Default: none.
    auth: ""
    # In place of secretName: a Secret with Java key stores, and one with their passwords.
    existingSecret: ""
    existingSecretKeystoreKey: zookeeper.keystore.jks
    existingSecretTruststoreKey: zookeeper.truststore.jks
    passwordsSecretName: ""
    passwordsSecretKeystoreKey: keystore-password
    passwordsSecretTruststoreKey: truststore-password
  # Between the servers, with the same values. After a change of `enabled`, delete all pods at once.
  quorum:
    enabled: false
    secretName: ""
    # Default: need with secretName, none with existingSecret.
    auth: ""
    existingSecret: ""
    existingSecretKeystoreKey: zookeeper.keystore.jks
    existingSecretTruststoreKey: zookeeper.truststore.jks
    passwordsSecretName: ""
    passwordsSecretKeystoreKey: keystore-password
    passwordsSecretTruststoreKey: truststore-password

# --- Network

service:
  type: ClusterIP
  ports:
    client: 2181
    tls: 3181
    follower: 2888
    election: 3888
  nodePorts:
    client: ""
    tls: ""
  # Offer only the port with TLS. The network policy then closes the other one to all but the servers.
  disableBaseClientPort: false
  clusterIP: ""
  loadBalancerIP: ""
  loadBalancerSourceRanges: []
  externalTrafficPolicy: Cluster
  sessionAffinity: None
  ipFamilyPolicy: ""
  ipFamilies: []
  annotations: {}
  extraPorts: []
  headless:
    annotations: {}
    servicenameOverride: ""

# Only the servers and the backup reach the quorum, election and admin ports.
networkPolicy:
  enabled: true
  # If false, clients need the label NAME-client: "true", or the labels below.
  allowExternal: true
  ingressNSMatchLabels: {}
  ingressNSPodMatchLabels: {}
  extraIngress: []

# --- Monitoring and backup

metrics:
  enabled: false
  service:
    type: ClusterIP
    port: 9141
    annotations: {}
  serviceMonitor:
    enabled: false
    namespace: ""
    additionalLabels: {}
    selector: {}
    jobLabel: ""
    interval: ""
    scrapeTimeout: ""
    relabelings: []
    metricRelabelings: []
  prometheusRule:
    enabled: false
    namespace: ""
    additionalLabels: {}
    # Default: Aviary's alerts.
    rules: []

# A pod that copies every change to a volume of its own. The volume stays after `helm uninstall`.
backup:
  enabled: false
  # How far back every moment can be restored.
  keep: 7d
  # The time between two trial restores.
  trial: 1h
  # A place of rclone, such as store:bucket/zk. It gets a complete backup every `rotate`, which outlives the namespace.
  # An idle tree is stored only every six hours.
  remote: ""
  rotate: 5m
  podLabels: {}
  podAnnotations: {}
  size: 20Gi
  storageClass: ""
  existingClaim: ""
  # Default: as the servers. It needs about the memory of a server.
  resources: {}

# A new installation begins with the data of a backup. An ensemble that exists is never changed.
restore:
  # The `backup.remote` of the original, or the path of a backup's folder in `extraVolumeMounts`.
  from: ""
  # A time such as 2026-12-23T06:17:05 (UTC), or a zxid in quotes. Default: the end.
  to: ""

# For `backup.remote` and `restore.from`.
rclone:
  image: rclone/rclone:1.71
  # The text of an rclone.conf, or a Secret with the key rclone.conf.
  config: ""
  existingSecret: ""
