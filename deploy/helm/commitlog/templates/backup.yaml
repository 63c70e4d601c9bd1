{{- if (.Values.backup).enabled }}
{{- $name := include "commitlog.name" . }}
{{- $backup := .Values.backup }}
{{- if not (or $backup.credentialsSecret $backup.serviceAccountName) }}
{{- fail "the backup needs access to its bucket: set backup.credentialsSecret or backup.serviceAccountName" }}
{{- end }}
{{- /* Defaults are repeated here, because `helm upgrade --reuse-values` has none from earlier charts. */}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "commitlog.shortened" (printf "%s-backup" $name) }}
  labels: {{- include "commitlog.labels" . | nindent 4 }}
spec:
  schedule: {{ $backup.schedule | default "0 * * * *" | quote }}
  suspend: {{ $backup.suspend | default false }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: {{ $backup.activeDeadlineSeconds | default 86400 | int }}
      template:
        metadata:
          labels: {{- include "commitlog.selector" . | nindent 12 }}
            app.kubernetes.io/component: backup
        spec:
          {{- include "commitlog.pod" . | nindent 10 }}
          {{- with $backup.serviceAccountName }}
          serviceAccountName: {{ . | quote }}
          {{- end }}
          # A role for the bucket comes with a token of its own.
          automountServiceAccountToken: false
          # The pod of a failed attempt stays, with its log.
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "commitlog.image" . | nindent 14 }}
              resources: {{ toJson ($backup.resources | default .Values.resources) }}
              args:
                - backup
                - {{ required "backup.url is missing: set it to s3://BUCKET/PREFIX" $backup.url | quote }}
                {{- with $backup.keepWithin }}
                - {{ printf "--keep-within=%s" . | quote }}
                {{- end }}
                {{- if not $backup.requireComplete }}
                - --partial
                {{- end }}
                {{- with $backup.endpoint }}
                - {{ printf "--s3-endpoint=%s" . | quote }}
                {{- end }}
                {{- with $backup.region }}
                - {{ printf "--s3-region=%s" . | quote }}
                {{- end }}
                {{- with $backup.addressing }}
                - {{ printf "--s3-addressing=%s" . | quote }}
                {{- end }}
                {{- with $backup.encryption }}
                - {{ printf "--s3-encryption=%s" . | quote }}
                {{- end }}
                {{- with $backup.kmsKey }}
                - {{ printf "--s3-kms-key=%s" . | quote }}
                {{- end }}
                {{- with $backup.uploadCheck }}
                - {{ printf "--s3-upload-check=%s" . | quote }}
                {{- end }}
                {{- /* `helm upgrade --reuse-values` leaves a new value unset. */}}
                {{- if eq (toString $backup.conditionalWrites) "false" }}
                - --s3-conditional-writes=off
                {{- end }}
                {{- if not $backup.credentialsSecret }}
                - --s3-credentials=aws
                {{- end }}
              {{- with $backup.credentialsSecret }}
              envFrom:
                - secretRef: { name: {{ . | quote }} }
              {{- end }}
              env:
                - { name: COMMITLOG_SERVERS, value: {{ include "commitlog.servers" . | quote }} }
                # Nodes may be restarting.
                - { name: COMMITLOG_DEADLINE, value: 2min }
                {{- include "commitlog.clientVariables" . | nindent 16 }}
                # Never fall back to the role of the machine.
                - { name: AWS_EC2_METADATA_DISABLED, value: "true" }
                {{- if $backup.caSecret }}
                - { name: NODE_EXTRA_CA_CERTS, value: /bucket-ca/ca.crt }
                {{- end }}
              volumeMounts:
                - { name: certificates, mountPath: /certificates, readOnly: true }
                {{- if $backup.caSecret }}
                - { name: bucket-ca, mountPath: /bucket-ca, readOnly: true }
                {{- end }}
          volumes:
            - {{- include "commitlog.clientVolume" (dict "root" . "optional" false "subject" "commitlog-backup" "secret" "backup-client") | nindent 14 }}
            {{- with $backup.caSecret }}
            - name: bucket-ca
              secret: { secretName: {{ . | quote }}, items: [{ key: ca.crt, path: ca.crt }] }
            {{- end }}
{{- end }}
