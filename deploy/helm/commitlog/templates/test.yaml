{{- $http := include "commitlog.http" . | fromJson }}
{{- $name := include "commitlog.name" . }}
# Run by `helm test`.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "commitlog.name" . }}-test
  labels: {{- include "commitlog.labels" . | nindent 4 }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "commitlog.pod" . | nindent 2 }}
  automountServiceAccountToken: false
  restartPolicy: Never
  containers:
    - name: status
      {{- include "commitlog.jobContainer" . | nindent 6 }}
      env:
        - { name: COMMITLOG_SERVERS, value: {{ include "commitlog.servers" . | quote }} }
        # Nodes may be restarting.
        - { name: COMMITLOG_DEADLINE, value: 2min }
        {{- include "commitlog.clientVariables" . | nindent 8 }}
      volumeMounts:
        - { name: certificates, mountPath: /certificates, readOnly: true }
      {{- if and $http.enabled $http.tokenKeysSecret (not $http.tlsSecret) }}
      command: [sh, -ec]
      args:
        - |
          commitlog cluster status --wait
          TOKEN=$(commitlog token create --log default --allow consume --ttl 1min)
          export TOKEN NODE_EXTRA_CA_CERTS=$COMMITLOG_TLS_CA
          node --input-type=module --eval '
            const headers = { authorization: `Bearer ${process.env.TOKEN}` };
            const { status } = await fetch(process.argv[1], { method: "HEAD", headers });
            console.log(`HTTP: status ${status}`);
            process.exit(status === 200 ? 0 : 1);
          ' https://{{ include "commitlog.host" (list . (printf "%s-0" $name)) }}:7657/streams/default
      {{- else }}
      args: [cluster, status, --wait]
      {{- end }}
  volumes:
    - {{- include "commitlog.clientVolume" (dict "root" . "optional" false) | nindent 6 }}
