apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "commitlog.name" . }}
  labels: {{- include "commitlog.labels" . | nindent 4 }}
data:
  # Nodes refuse a policy without its last line.
  policy.csv: |
    {{- .Values.policy | trim | nindent 4 }}
    {{- if (.Values.backup).enabled }}
    p, commitlog-backup, *, consume, allow
    p, commitlog-backup, *, join, allow
    {{- end }}
    # end
  {{- if not .Values.certificates.certManager.enabled }}
  certificates.mjs: |
    {{- .Files.Get "files/certificates.mjs" | nindent 4 }}
  {{- end }}
