/// The deployment that makes the members of an ensemble match the spec.
///
/// This is not a job, because Kubernetes runs a job only once for each name. An earlier list of
/// members that returns within an hour would change nothing. A deployment runs a new pod whenever
/// its template changes, and `kubectl rollout status` waits for that pod.
struct KubernetesMembers {
    /// The name of the stateful set.
    var name: String
    var image: String
    /// The spec that `aviary apply` reads.
    var spec: String

    /// The label by which kubectl can apply this deployment alone.
    static let component = "app.kubernetes.io/component: members"

    /// The labels of the pod.
    ///
    /// Services and disruption budgets must not select it, so its name differs from the servers'.
    var labels: String {
        "{app.kubernetes.io/name: zookeeper-members, app.kubernetes.io/instance: \(name), \(Self.component)}"
    }

    // The spec is an annotation of the pod, so a change of the spec is a change of the template.
    // The pod can never read an older spec, as it could from a config map.
    var text: String {
        """
        # Makes the members match the annotation 'spec' each time it changes. The pod is ready when they match.
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: \(name)-members
          labels: \(labels)
        spec:
          replicas: 1
          # Two pods at once would make conflicting changes.
          strategy: {type: Recreate}
          selector:
            matchLabels: \(labels)
          template:
            metadata:
              labels: \(labels)
              annotations:
                spec: |
        \(RenderText.indented(spec, by: 10))
            spec:
              automountServiceAccountToken: false
              securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
              initContainers:
                - name: apply
                  image: \(RenderText.quoted(image))
                  args: [apply, /spec/\(name).yaml, --credential, /operator/credential, --timeout, "300"]
                  securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
                  volumeMounts:
                    - {name: spec, mountPath: /spec, readOnly: true}
                    - {name: operator, mountPath: /operator, readOnly: true}
              containers:
                # This container only waits, because the pod of a deployment must not end.
                - name: done
                  image: \(RenderText.quoted(image))
                  args: [sh, -c, "trap 'exit 0' TERM; while :; do sleep 3600 & wait; done"]
                  resources: {requests: {cpu: 1m, memory: 4Mi}}
                  securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumes:
                - name: spec
                  downwardAPI: {items: [{path: \(name).yaml, fieldRef: {fieldPath: "metadata.annotations['spec']"}}]}
                - {name: operator, secret: {secretName: \(name)-operator, items: [{key: credential, path: credential}]}}

        """
    }
}
