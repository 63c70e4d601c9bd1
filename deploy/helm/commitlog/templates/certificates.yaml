{{- if not .Values.certificates.certManager.enabled }}
{{- $name := include "commitlog.name" . }}
{{- $nodes := dict }}
{{- range $index := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $name $index }}
{{- $hosts := list (include "commitlog.host" (list $ $pod)) (printf "%s.%s.svc" $name $.Release.Namespace) }}
{{- if $.Values.external.enabled }}
{{- $external := $.Values.external.advertise | splitList ":" | first }}
{{- $hosts = append $hosts ($external | replace "$(POD_NAME)" $pod | replace "$(POD_INDEX)" (toString $index)) }}
{{- end }}
{{- $_ := set $nodes $pod (join "," $hosts) }}
{{- end }}
{{- $pod := include "commitlog.certificatesPod" (dict "root" . "name" $name "nodes" $nodes) }}
{{- $job := include "commitlog.shortened" (printf "%s-certificates" $name) }}
# Its pod cannot be changed, so that each other content needs another name.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $job }}-{{ $pod | sha256sum | trunc 8 }}
  labels: {{- include "commitlog.labels" . | nindent 4 }}
spec:
  backoffLimit: 10
  template: {{- $pod | nindent 4 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $job }}
  labels: {{- include "commitlog.labels" . | nindent 4 }}
spec:
  schedule: "0 3 * * 0"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template: {{- $pod | nindent 8 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-certificates
  labels: {{- include "commitlog.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-certificates
  labels: {{- include "commitlog.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ $name }}-ca, {{ $name }}-nodes, {{ $name }}-client, {{ $name }}-backup-client]
    verbs: [get, patch]
  # A name cannot restrict this verb.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-certificates
  labels: {{- include "commitlog.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-certificates
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-certificates
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
