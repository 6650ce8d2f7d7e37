apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "walrus.operator" . | toYaml }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels: {{- include "walrus.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.operator.replicas }}
  selector:
    matchLabels: {{- include "walrus.selector" . | nindent 6 }}
  template:
    metadata:
      # Without the version of the chart, which Flux may change with every commit: the pods would be recreated.
      labels: {{- include "walrus.labelsAnd" (list "walrus.selector" . .Values.operator.podLabels) | nindent 8 }}
      {{- $scraped := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" "prometheus.io/path" "/metrics" }}
      annotations: {{- merge dict (.Values.operator.podAnnotations | default dict) $scraped | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "walrus.serviceAccount" . | toYaml }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      {{- with .Values.operator.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "walrus.selector" . | nindent 20 }}
      {{- end }}
      securityContext: {{- include "walrus.podSecurity" . | nindent 8 }}
      {{- with .Values.operator.volumes }}
      volumes: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: operator
          image: {{ include "walrus.image" . | toYaml }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - operator
            - --lease-name={{ include "walrus.operator" . }}
            - --image={{ include "walrus.image" . }}
            - --image-repository={{ .Values.image.repository }}
            - --log-level={{ .Values.operator.logLevel }}
            - --resync={{ .Values.operator.resyncSeconds }}
            {{- with .Values.monitoring.runbookUrl }}
            - --runbook-url={{ . }}
            {{- end }}
            {{- with .Values.operator.watchNamespace }}
            - --namespace={{ . }}
            {{- with $.Values.operator.teamNamespaces }}
            - --team-namespaces={{ join "," . }}
            {{- end }}
            {{- end }}
            {{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
            - --platform-user-ids
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            {{- with .Values.operator.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.operator.volumeMounts }}
          volumeMounts: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: http
              containerPort: 8080
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
          resources: {{- toYaml .Values.operator.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
