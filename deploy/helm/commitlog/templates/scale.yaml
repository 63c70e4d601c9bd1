{{- define "commitlog.scaleMetadata" -}}
name: {{ include "commitlog.name" .root }}-scale
labels: {{- include "commitlog.labels" .root | nindent 2 }}
annotations:
  helm.sh/hook: pre-upgrade,pre-rollback
  helm.sh/hook-weight: {{ .weight | quote }}
  helm.sh/hook-delete-policy: {{ .deletion }}
{{- end }}
{{- $name := include "commitlog.name" . }}
{{- $beforeJob := include "commitlog.scaleMetadata" (dict "root" . "weight" -1 "deletion" "before-hook-creation,hook-succeeded") }}
# Nodes leave the cluster one by one before their pods end. The job decides when it runs: a rollback
# renders nothing, and tools such as Argo CD render without access to the cluster.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "commitlog.scaleMetadata" (dict "root" . "weight" 0 "deletion" "before-hook-creation") | nindent 2 }}
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # Its log can be read for a day.
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- include "commitlog.selector" . | nindent 8 }}
        app.kubernetes.io/component: scale
    spec:
      {{- include "commitlog.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-scale
      restartPolicy: Never
      containers:
        - name: scale
          {{- include "commitlog.jobContainer" . | nindent 10 }}
          command: [node, /scripts/scale.mjs]
          env:
            - { name: NAMESPACE, value: {{ .Release.Namespace | quote }} }
            - { name: RELEASE, value: {{ $name }} }
            - { name: INSTANCE, value: {{ .Release.Name | quote }} }
            - { name: REPLICAS, value: {{ .Values.replicas | quote }} }
            - { name: VOTERS, value: {{ include "commitlog.voters" . | quote }} }
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
            {{- include "commitlog.clientVariables" . | nindent 12 }}
          volumeMounts:
            - { name: certificates, mountPath: /certificates, readOnly: true }
            - { name: scripts, mountPath: /scripts, readOnly: true }
      volumes:
        - {{- include "commitlog.clientVolume" (dict "root" . "optional" true) | nindent 10 }}
        - name: scripts
          configMap: { name: {{ $name }}-scale }
---
apiVersion: v1
kind: ConfigMap
metadata: {{- $beforeJob | nindent 2 }}
data: {{- (.Files.Glob "files/{scale,resize,kubernetes}.mjs").AsConfig | nindent 2 }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- $beforeJob | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $beforeJob | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ $name }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $beforeJob | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-scale
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-scale
    namespace: {{ .Release.Namespace | quote }}
