{{- if .Values.networkPolicy.enabled }}
{{- $kafka := include "commitlog.kafka" . | fromJson }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "commitlog.name" . }}
  labels: {{- include "commitlog.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "commitlog.selector" . | nindent 6 }}
      app.kubernetes.io/component: node
  policyTypes: [Ingress]
  ingress:
    # Nodes need certificates, and clients need certificates or tokens.
    - ports:
        - { port: commitlog }
        - { port: gossip, protocol: UDP }
        {{- if .Values.external.enabled }}
        - { port: external }
        {{- end }}
        {{- if (include "commitlog.http" . | fromJson).enabled }}
        - { port: http }
        {{- end }}
        {{- if $kafka.enabled }}
        - { port: kafka }
        {{- end }}
        {{- if $kafka.external }}
        - { port: kafka-external }
        {{- end }}
    - ports:
        - { port: admin }
      from: {{- toYaml .Values.networkPolicy.monitoring | nindent 8 }}
{{- if (.Values.backup).enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "commitlog.name" . }}-backup
  labels: {{- include "commitlog.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "commitlog.selector" . | nindent 6 }}
      app.kubernetes.io/component: backup
  {{- with .Values.networkPolicy.backupEgress }}
  policyTypes: [Ingress, Egress]
  egress:
    - ports: [{ port: commitlog }]
      to:
        - podSelector:
            matchLabels: {{- include "commitlog.selector" $ | nindent 14 }}
              app.kubernetes.io/component: node
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- toYaml . | nindent 4 }}
  {{- else }}
  policyTypes: [Ingress]
  {{- end }}
{{- end }}
{{- end }}
