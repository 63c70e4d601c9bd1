{{- $name := include "commitlog.name" . }}
{{- $kafka := include "commitlog.kafka" . | fromJson }}
# Gives each pod a name. Nodes need the names before they are ready, and operators need them while
# the cluster has no quorum.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "commitlog.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "commitlog.selector" . | nindent 4 }}
    app.kubernetes.io/component: node
  ports:
    - { name: commitlog, port: 7654, targetPort: commitlog }
    - { name: gossip, port: 7654, targetPort: gossip, protocol: UDP }
    - { name: admin, port: 7655, targetPort: admin }
---
# The first address for clients. It leads them to the addresses of the pods.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "commitlog.labels" . | nindent 4 }}
spec:
  selector: {{- include "commitlog.selector" . | nindent 4 }}
    app.kubernetes.io/component: node
  ports:
    - { name: commitlog, port: 7654, targetPort: commitlog }
    {{- if (include "commitlog.http" . | fromJson).enabled }}
    - { name: http, port: 7656, targetPort: http }
    {{- end }}
    {{- if $kafka.enabled }}
    - { name: kafka, port: 9092, targetPort: kafka }
    {{- end }}
{{- if .Values.external.enabled }}
{{- range $index := until (int .Values.replicas) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-external-{{ $index }}
  labels: {{- include "commitlog.labels" $ | nindent 4 }}
  {{- with $.Values.external.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $.Values.external.type }}
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $index }}
  ports:
    - name: commitlog
      port: 7656
      targetPort: external
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ add $.Values.external.firstNodePort $index }}
      {{- end }}
    {{- if $kafka.external }}
    - name: kafka
      port: 9094
      targetPort: kafka-external
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ add $kafka.firstNodePort $index }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
