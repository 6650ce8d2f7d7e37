{{- /* In a team's namespace, an operator of one namespace only serves topics and users. */}}
{{- if .Values.operator.watchNamespace }}
{{- $name := printf "%s-for-%s" (include "walrus.operator" .) .Values.operator.watchNamespace }}
{{- range .Values.operator.teamNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ toYaml . }}
  labels: {{- include "walrus.labels" $ | nindent 4 }}
rules:
  - apiGroups: [walrus.io]
    resources: [walrustopics, walrususers]
    verbs: [list, watch, patch]
  - apiGroups: [walrus.io]
    resources: [walrustopics/status, walrususers/status]
    verbs: [patch]
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, create, patch]
  - apiGroups: ['']
    resources: [events]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ toYaml . }}
  labels: {{- include "walrus.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "walrus.serviceAccount" $ | toYaml }}
    namespace: {{ $.Release.Namespace | toYaml }}
{{- end }}
{{- end }}
