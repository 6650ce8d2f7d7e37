{{- if .Values.cluster.enabled }}
# `helm test`: a record goes in through the cluster's Service, and can be read back. Tried again while the cluster begins.
# `helm test --logs` looks for this pod in the namespace of the release, after the test, and shows one container.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "walrus.cluster" . }}-test
  namespace: {{ .Release.Namespace | toYaml }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: OnFailure
  activeDeadlineSeconds: 120
  {{- with concat (.Values.image.pullSecrets | default list) (.Values.cluster.spec.imagePullSecrets | default list) | uniq }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext: {{- include "walrus.podSecurity" . | nindent 4 }}
  containers:
    - name: test
      image: {{ include "walrus.image" . | toYaml }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      # The image has no shell.
      command:
        - node
        - --eval
        {{- $security := .Values.cluster.spec.security | default dict }}
        {{- $tls := $security.tls | default dict }}
        {{- if or (eq (toString $tls.clients) "Required") (eq (toString $security.accessControl) "Enforced") }}
        # The test has no credentials. The Service routes only to ready nodes.
        - |
          const [host, port] = process.env.WALRUS_ADDR.split(':');
          const socket = require('node:net').connect(Number(port), host, () => {
            console.log('A ready node accepts connections. No record is written without credentials.');
            socket.destroy();
          });
        {{- else }}
        - |
          const { spawnSync } = require('node:child_process');
          const topic = 'helm-test';
          for (const args of [
            ['register', topic],
            ['put', topic, 'hello from helm test'],
            ['consume', topic, '--max', '1'],
            ['topic', 'delete', topic],
          ]) {
            console.log('walrus', ...args);
            if (spawnSync('walrus', args, { stdio: 'inherit' }).status !== 0) process.exit(1);
          }
        {{- end }}
      env:
        - name: WALRUS_ADDR
          value: {{ include "walrus.cluster" . }}.{{ include "walrus.clusterNamespace" . }}:9091
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
{{- end }}
