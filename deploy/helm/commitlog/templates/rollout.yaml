{{- define "commitlog.rolloutMetadata" -}}
name: {{ include "commitlog.name" .root }}-{{ .job.name }}
labels: {{- include "commitlog.labels" .root | nindent 2 }}
annotations:
  helm.sh/hook: {{ .job.hooks }}
  helm.sh/hook-weight: {{ .weight | quote }}
  helm.sh/hook-delete-policy: {{ .deletion }}
{{- end }}
{{- $name := include "commitlog.name" . }}
{{- /* These jobs keep the quorum if a pod is down. files/rollout.mjs explains them. */}}
{{- $pause := dict "name" "pause" "step" "pause" "hooks" "pre-upgrade,pre-rollback" }}
{{- $finish := dict "name" "rollout" "step" "finish" "hooks" "post-upgrade,post-rollback" }}
{{- range $job := list $pause $finish }}
{{- $beforeJob := include "commitlog.rolloutMetadata" (dict "root" $ "job" $job "weight" -1 "deletion" "before-hook-creation,hook-succeeded") }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* After the job for scaling, which may take long. */}}
  {{- include "commitlog.rolloutMetadata" (dict "root" $ "job" $job "weight" 1 "deletion" "before-hook-creation") | nindent 2 }}
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # Its log can be read for a day.
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- include "commitlog.selector" $ | nindent 8 }}
        app.kubernetes.io/component: {{ $job.name }}
    spec:
      {{- include "commitlog.pod" $ | nindent 6 }}
      serviceAccountName: {{ $name }}-{{ $job.name }}
      restartPolicy: Never
      containers:
        - name: {{ $job.name }}
          {{- include "commitlog.jobContainer" $ | nindent 10 }}
          command: [node, /scripts/rollout.mjs, {{ $job.step }}]
          env:
            - { name: NAMESPACE, value: {{ $.Release.Namespace | quote }} }
            - { name: RELEASE, value: {{ $name }} }
            - { name: INSTANCE, value: {{ $.Release.Name | quote }} }
            - { name: REPLICAS, value: {{ $.Values.replicas | quote }} }
            {{- /* Values of earlier charts lack it. */}}
            - { name: POD_WAIT_SECONDS, value: {{ $.Values.podWaitSeconds | default 120 | quote }} }
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          volumeMounts:
            - { name: scripts, mountPath: /scripts, readOnly: true }
      volumes:
        - name: scripts
          configMap: { name: {{ $name }}-{{ $job.name }} }
---
apiVersion: v1
kind: ConfigMap
metadata: {{- $beforeJob | nindent 2 }}
data: {{- ($.Files.Glob "files/{rollout,kubernetes}.mjs").AsConfig | nindent 2 }}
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
    verbs: [get, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  {{- if eq $job.step "finish" }}
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range until (int $.Values.replicas) }}
      - {{ $name }}-{{ . }}
      {{- end }}
    verbs: [delete]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $beforeJob | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-{{ $job.name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-{{ $job.name }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
