{{- $name := include "commitlog.name" . }}
{{- $certManager := .Values.certificates.certManager.enabled }}
{{- $http := include "commitlog.http" . | fromJson }}
{{- $kafka := include "commitlog.kafka" . | fromJson }}
{{- $archive := dict }}
{{- if (.Values.archive).url }}
{{- $archive = .Values.archive }}
{{- if not (or $archive.credentialsSecret $archive.serviceAccountName) }}
{{- fail "the archive needs access to its bucket: set archive.credentialsSecret or archive.serviceAccountName" }}
{{- end }}
{{- end }}
{{- $join := list }}
{{- range until (int .Values.replicas) }}
{{- $join = append $join (printf "%s:7654" (include "commitlog.host" (list $ (printf "%s-%d" $name .)))) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "commitlog.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # A new cluster needs all its nodes at the same time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "commitlog.selector" . | nindent 6 }}
      app.kubernetes.io/component: node
  template:
    metadata:
      labels: {{- include "commitlog.selector" . | nindent 8 }}
        app.kubernetes.io/component: node
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "commitlog.pod" . | nindent 6 }}
      {{- with $archive.serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      automountServiceAccountToken: false
      # A node first waits for its `stop-delay`, and transfers its leaderships.
      terminationGracePeriodSeconds: 60
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "commitlog.selector" $ | nindent 14 }}
              app.kubernetes.io/component: node
        {{- end }}
      containers:
        - name: commitlog
          {{- include "commitlog.image" . | nindent 10 }}
          args: [agent]
          {{- with $archive.credentialsSecret }}
          envFrom:
            - secretRef: { name: {{ . | quote }} }
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: COMMITLOG_LISTEN, value: "0.0.0.0:7654" }
            - { name: COMMITLOG_ADMIN_ADDR, value: "0.0.0.0:7655" }
            - { name: COMMITLOG_ADVERTISE, value: "{{ include "commitlog.host" (list . "$(POD_NAME)") }}:7654" }
            # A new node joins the cluster if there is one. Otherwise one of them creates it.
            - { name: COMMITLOG_BOOTSTRAP, value: "true" }
            - { name: COMMITLOG_JOIN, value: {{ join "," $join | quote }} }
            - { name: COMMITLOG_TARGET_VOTERS, value: {{ include "commitlog.voters" . | quote }} }
            - { name: COMMITLOG_TLS_CA, value: /certificates/ca.crt }
            {{- if $certManager }}
            - { name: COMMITLOG_TLS_CERT, value: /certificates/tls.crt }
            - { name: COMMITLOG_TLS_KEY, value: /certificates/tls.key }
            {{- else }}
            - { name: COMMITLOG_TLS_CERT, value: "/certificates/$(POD_NAME).crt" }
            - { name: COMMITLOG_TLS_KEY, value: "/certificates/$(POD_NAME).key" }
            - { name: COMMITLOG_TLS_CRL, value: /certificates/ca.crl }
            {{- end }}
            - { name: COMMITLOG_ACL_POLICY, value: /policy/policy.csv }
            - { name: COMMITLOG_GOSSIP_KEYRING, value: /keyring/gossip.keyring }
            {{- if .Values.external.enabled }}
            - name: POD_INDEX
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - { name: COMMITLOG_EXTERNAL_LISTEN, value: "0.0.0.0:7656" }
            - { name: COMMITLOG_EXTERNAL_ADVERTISE, value: {{ .Values.external.advertise | quote }} }
            {{- end }}
            {{- if and $http.hasTokens $http.tokenKeysSecret }}
            - { name: COMMITLOG_HTTP_TOKEN_KEYS, value: /tokens/tokens.keyring }
            {{- end }}
            {{- if $http.enabled }}
            # The port of `external` is 7656.
            - { name: COMMITLOG_HTTP_ADDR, value: "0.0.0.0:7657" }
            {{- if not (hasKey (.Values.settings | default dict) "stop-delay") }}
            # Services and load balancers still send requests to a pod for a while after SIGTERM.
            - { name: COMMITLOG_STOP_DELAY, value: "10 s" }
            {{- end }}
            {{- if $http.tlsSecret }}
            - { name: COMMITLOG_HTTP_TLS_CERT, value: /http/tls.crt }
            - { name: COMMITLOG_HTTP_TLS_KEY, value: /http/tls.key }
            {{- end }}
            {{- end }}
            {{- if $kafka.enabled }}
            - { name: COMMITLOG_KAFKA_LISTEN, value: "0.0.0.0:9092" }
            {{- end }}
            {{- if $kafka.external }}
            {{- $port := eq .Values.external.type "NodePort" | ternary (printf "%d$(POD_INDEX)" (div $kafka.firstNodePort 10)) "9094" }}
            - { name: COMMITLOG_KAFKA_EXTERNAL_LISTEN, value: "0.0.0.0:9094" }
            - { name: COMMITLOG_KAFKA_EXTERNAL_ADVERTISE, value: {{ printf "%s:%s" (.Values.external.advertise | splitList ":" | first) $port | quote }} }
            {{- end }}
            {{- with $archive }}
            - { name: COMMITLOG_ARCHIVE_URL, value: {{ .url | quote }} }
            {{- with .endpoint }}
            - { name: COMMITLOG_S3_ENDPOINT, value: {{ . | quote }} }
            {{- end }}
            {{- with .region }}
            - { name: COMMITLOG_S3_REGION, value: {{ . | quote }} }
            {{- end }}
            {{- with .addressing }}
            - { name: COMMITLOG_S3_ADDRESSING, value: {{ . | quote }} }
            {{- end }}
            {{- with .encryption }}
            - { name: COMMITLOG_S3_ENCRYPTION, value: {{ . | quote }} }
            {{- end }}
            {{- with .kmsKey }}
            - { name: COMMITLOG_S3_KMS_KEY, value: {{ . | quote }} }
            {{- end }}
            {{- with .uploadCheck }}
            - { name: COMMITLOG_S3_UPLOAD_CHECK, value: {{ . | quote }} }
            {{- end }}
            {{- if not .credentialsSecret }}
            - { name: COMMITLOG_S3_CREDENTIALS, value: aws }
            {{- end }}
            # Never fall back to the role of the machine.
            - { name: AWS_EC2_METADATA_DISABLED, value: "true" }
            {{- if .caSecret }}
            - { name: NODE_EXTRA_CA_CERTS, value: /bucket-ca/ca.crt }
            {{- end }}
            {{- end }}
            {{- /* Helm reads numbers as floats, and only JSON prints large ones without an exponent. */}}
            {{- range $setting, $value := omit (.Values.settings | default dict) "target-voters" }}
            - { name: COMMITLOG_{{ $setting | upper | replace "." "_" | replace "-" "_" }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }} }
            {{- end }}
          ports:
            - { name: commitlog, containerPort: 7654 }
            - { name: gossip, containerPort: 7654, protocol: UDP }
            - { name: admin, containerPort: 7655 }
            {{- if .Values.external.enabled }}
            - { name: external, containerPort: 7656 }
            {{- end }}
            {{- if $http.enabled }}
            - { name: http, containerPort: 7657 }
            {{- end }}
            {{- if $kafka.enabled }}
            - { name: kafka, containerPort: 9092 }
            {{- end }}
            {{- if $kafka.external }}
            - { name: kafka-external, containerPort: 9094 }
            {{- end }}
          # A start may take long, because it reads the log.
          startupProbe:
            httpGet: { path: /livez, port: admin }
            periodSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: { path: /livez, port: admin }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          # Secrets and ConfigMaps are mounted whole, because a subPath would not follow changes.
          volumeMounts:
            - { name: data, mountPath: /var/lib/commitlog }
            - { name: certificates, mountPath: /certificates, readOnly: true }
            - { name: keyring, mountPath: /keyring, readOnly: true }
            - { name: policy, mountPath: /policy, readOnly: true }
            {{- if and $http.hasTokens $http.tokenKeysSecret }}
            - { name: tokens, mountPath: /tokens, readOnly: true }
            {{- end }}
            {{- if and $http.enabled $http.tlsSecret }}
            - { name: http, mountPath: /http, readOnly: true }
            {{- end }}
            {{- if $archive.caSecret }}
            - { name: bucket-ca, mountPath: /bucket-ca, readOnly: true }
            {{- end }}
      volumes:
        - name: certificates
          {{- if $certManager }}
          {{- $hosts := list (include "commitlog.host" (list . "${POD_NAME}")) (printf "%s.%s.svc" $name .Release.Namespace) }}
          {{- if .Values.external.enabled }}
          {{- $hosts = append $hosts (.Values.external.advertise | splitList ":" | first | replace "$(POD_NAME)" "${POD_NAME}") }}
          {{- end }}
          {{- $attributes := dict "csi.cert-manager.io/uri-sans" "spiffe://commitlog/node/${POD_NAME}" "csi.cert-manager.io/dns-names" (join "," $hosts) "csi.cert-manager.io/key-usages" "server auth,client auth" }}
          {{- include "commitlog.csi" (dict "root" . "attributes" $attributes) | nindent 10 }}
          {{- else }}
          secret: { secretName: {{ $name }}-nodes, defaultMode: 0440 }
          {{- end }}
        - name: keyring
          secret:
            {{- if $certManager }}
            secretName: {{ required "certificates.keyringSecret is required with cert-manager" .Values.certificates.keyringSecret | quote }}
            {{- else }}
            secretName: {{ .Values.certificates.keyringSecret | default (printf "%s-nodes" $name) | quote }}
            {{- end }}
            defaultMode: 0440
            items: [{ key: gossip.keyring, path: gossip.keyring }]
        - name: policy
          configMap: { name: {{ $name }} }
        {{- if and $http.hasTokens $http.tokenKeysSecret }}
        - name: tokens
          secret:
            secretName: {{ $http.tokenKeysSecret | quote }}
            defaultMode: 0440
            # Pods wait until the job has created it.
            items: [{ key: tokens.keyring, path: tokens.keyring }]
        {{- end }}
        {{- if and $http.enabled $http.tlsSecret }}
        - name: http
          secret: { secretName: {{ $http.tlsSecret | quote }}, defaultMode: 0440 }
        {{- end }}
        {{- with $archive.caSecret }}
        - name: bucket-ca
          secret: { secretName: {{ . | quote }}, items: [{ key: ca.crt, path: ca.crt }] }
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.persistence.size }} }
