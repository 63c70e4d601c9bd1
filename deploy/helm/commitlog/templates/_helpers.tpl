{{/* Shortens a name to the 52 characters that StatefulSets and CronJobs allow. It stays unique. */}}
{{- define "commitlog.shortened" -}}
{{- if le (len .) 52 }}{{ . }}{{ else }}{{ trunc 43 . }}-{{ sha256sum . | trunc 8 }}{{ end }}
{{- end }}

{{/* Name of all resources. It contains the chart's name once. Services allow no dots. */}}
{{- define "commitlog.name" -}}
{{- $suffix := ternary "" (printf "-%s" .Chart.Name) (contains .Chart.Name .Release.Name) }}
{{- include "commitlog.shortened" (print .Release.Name $suffix | replace "." "-") }}
{{- end }}

{{/* Number of nodes that vote for `default` and the catalog. */}}
{{- define "commitlog.voters" -}}
{{ min .Values.replicas (get (.Values.settings | default dict) "target-voters" | default .Values.replicas) }}
{{- end }}

{{- define "commitlog.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "commitlog.labels" -}}
{{ include "commitlog.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "commitlog.image" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* Settings of all containers besides nodes. Values of earlier charts lack `jobResources`. */}}
{{- define "commitlog.jobContainer" -}}
{{ include "commitlog.image" . }}
resources: {{ toJson (.Values.jobResources | default .Values.resources) }}
{{- end }}

{{/* Settings of all pods. The user is that of the image. */}}
{{- define "commitlog.pod" -}}
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The values for HTTP, as JSON. `helm upgrade --reuse-values` has none from earlier charts. */}}
{{- define "commitlog.http" -}}
{{- $http := .Values.http | default dict }}
{{- $created := ternary "" (printf "%s-nodes" (include "commitlog.name" .)) .Values.certificates.certManager.enabled }}
{{- toJson (dict
  "enabled" ($http.enabled | default false)
  "hasTokens" (or $http.enabled (include "commitlog.kafka" . | fromJson).enabled)
  "tlsSecret" ($http.tlsSecret | default "")
  "tokenKeysSecret" ($http.tokenKeysSecret | default $created)
) }}
{{- end }}

{{/* The same for Kafka's clients. */}}
{{- define "commitlog.kafka" -}}
{{- $kafka := .Values.kafka | default dict }}
{{- $isExternal := and $kafka.enabled $kafka.external }}
{{- if and $isExternal (not .Values.external.enabled) }}
{{- fail "kafka.external uses the services of external: set external.enabled and external.advertise" }}
{{- end }}
{{- toJson (dict
  "enabled" ($kafka.enabled | default false)
  "external" ($isExternal | default false)
  "firstNodePort" ($kafka.firstNodePort | default 30950)
) }}
{{- end }}

{{/* Address of a node, without port. The argument is a list of the root context and the pod's name. */}}
{{- define "commitlog.host" -}}
{{- $root := index . 0 -}}
{{ index . 1 }}.{{ include "commitlog.name" $root }}-nodes.{{ $root.Release.Namespace }}.svc
{{- end }}

{{/*
The servers for a job. Without a quorum no pod is ready and the service leads nowhere, so the names
of the pods follow it.
*/}}
{{- define "commitlog.servers" -}}
{{- $name := include "commitlog.name" . -}}
{{ $name }}.{{ .Release.Namespace }}.svc:7654
{{- range until (int .Values.replicas) -}}
,{{ include "commitlog.host" (list $ (printf "%s-%d" $name .)) }}:7654
{{- end }}
{{- end }}

{{/* A volume of cert-manager's CSI driver. The argument is a dictionary with root and attributes. */}}
{{- define "commitlog.csi" -}}
csi:
  driver: csi.cert-manager.io
  readOnly: true
  volumeAttributes:
    csi.cert-manager.io/issuer-kind: {{ .root.Values.certificates.certManager.issuer.kind }}
    csi.cert-manager.io/issuer-name: {{ required "certificates.certManager.issuer.name is missing" .root.Values.certificates.certManager.issuer.name | quote }}
    {{- with .root.Values.certificates.certManager.issuer.group }}
    csi.cert-manager.io/issuer-group: {{ . | quote }}
    {{- end }}
    csi.cert-manager.io/fs-group: "10001"
    {{- toYaml .attributes | nindent 4 }}
{{- end }}

{{/* Variables that let commands use a client certificate. */}}
{{- define "commitlog.clientVariables" -}}
- { name: COMMITLOG_TLS_CA, value: /certificates/ca.crt }
- { name: COMMITLOG_TLS_CERT, value: /certificates/tls.crt }
- { name: COMMITLOG_TLS_KEY, value: /certificates/tls.key }
{{- end }}

{{/*
The volume with that certificate. It is that of the user `root`, unless `subject` and `secret` name
another. With `optional`, the pod starts before the Secret exists.
*/}}
{{- define "commitlog.clientVolume" -}}
name: certificates
{{- if .root.Values.certificates.certManager.enabled }}
{{ include "commitlog.csi" (dict "root" .root "attributes" (dict "csi.cert-manager.io/common-name" (.subject | default "root") "csi.cert-manager.io/key-usages" "client auth")) }}
{{- else }}
secret: { secretName: {{ include "commitlog.name" .root }}-{{ .secret | default "client" }}, defaultMode: 0440, optional: {{ .optional }} }
{{- end }}
{{- end }}

{{/* The pod that creates certificates. The argument is a dictionary with root, name and nodes. */}}
{{- define "commitlog.certificatesPod" -}}
metadata:
  labels: {{- include "commitlog.selector" .root | nindent 4 }}
    app.kubernetes.io/component: certificates
spec:
  {{- include "commitlog.pod" .root | nindent 2 }}
  serviceAccountName: {{ .name }}-certificates
  restartPolicy: OnFailure
  containers:
    - name: certificates
      {{- include "commitlog.jobContainer" .root | nindent 6 }}
      command: [node, /scripts/certificates.mjs]
      workingDir: /work
      env:
        - { name: NAMESPACE, value: {{ .root.Release.Namespace | quote }} }
        - { name: RELEASE, value: {{ .name }} }
        - { name: NODES, value: {{ toJson .nodes | quote }} }
        {{- if (include "commitlog.http" .root | fromJson).hasTokens }}
        - { name: TOKENS, value: "true" }
        {{- end }}
        {{- if (.root.Values.backup).enabled }}
        - { name: BACKUP, value: "true" }
        {{- end }}
        - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
      volumeMounts:
        - { name: scripts, mountPath: /scripts, readOnly: true }
        - { name: work, mountPath: /work }
  volumes:
    - name: scripts
      configMap: { name: {{ .name }} }
    - name: work
      emptyDir: { medium: Memory }
{{- end }}
