{{/* Names and labels end with toYaml, which quotes what YAML would read as a number or a truth value: a namespace may be 2024. */}}
{{- define "walrus.operator" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride -}}
{{- else if contains "walrus" .Release.Name -}}
{{- printf "%s-operator" .Release.Name | trunc 52 | trimAll "-." -}}
{{- else -}}
{{- printf "%s-walrus-operator" .Release.Name | trunc 52 | trimAll "-." -}}
{{- end -}}
{{- end -}}

{{- define "walrus.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (include "walrus.operator" .) -}}
{{- end -}}

{{/* No tag has a plus: Helm, too, puts an underscore there when it pushes a chart. */}}
{{- define "walrus.image" -}}
{{- $repository := required "Set image.repository: push the Walrus image to your registry, and add --set image.repository=REGISTRY/walrus" .Values.image.repository -}}
{{- printf "%s:%s" (toString $repository) (.Values.image.tag | default (replace "+" "_" .Chart.AppVersion)) -}}
{{- end -}}

{{/* The name of a release may have dots, that of a cluster not. */}}
{{- define "walrus.cluster" -}}
{{- .Values.cluster.name | default (replace "." "-" .Release.Name) | trunc 40 | trimSuffix "-" -}}
{{- end -}}

{{- define "walrus.clusterNamespace" -}}
{{- .Values.operator.watchNamespace | default .Release.Namespace -}}
{{- end -}}

{{- define "walrus.selector" -}}
app.kubernetes.io/name: walrus-operator
app.kubernetes.io/instance: {{ .Release.Name | toYaml }}
{{- end -}}

{{/* A version as the value of a label, which has no plus (Flux adds `+REVISION`) and ends after 63 characters. */}}
{{- define "walrus.version" -}}
{{- regexReplaceAll "[^-A-Za-z0-9_.]" . "_" | trunc 63 | trimAll "-_." -}}
{{- end -}}

{{/* Of all objects, also of those that nothing selects. */}}
{{- define "walrus.originLabels" -}}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ include "walrus.version" (printf "%s-%s" .Chart.Name .Chart.Version) }}
{{- end -}}

{{- define "walrus.labels" -}}
{{ include "walrus.selector" . }}
app.kubernetes.io/version: {{ include "walrus.version" .Chart.AppVersion | quote }}
{{ include "walrus.originLabels" . }}
{{- end -}}

{{/* (list TEMPLATE . LABELS): the labels of a template, which win, and those of a user; each key is there once. */}}
{{- define "walrus.labelsAnd" -}}
{{- merge (include (index . 0) (index . 1) | fromYaml) (index . 2 | default dict) | toYaml -}}
{{- end -}}

{{/* Exactly what the operator does, and nothing else. */}}
{{- define "walrus.rules" -}}
- apiGroups: [walrus.io]
  resources: [walrusclusters]
  verbs: [get, list, watch, patch]
- apiGroups: [walrus.io]
  resources: [walrusclusters/status]
  verbs: [patch]
- apiGroups: [walrus.io]
  resources: [walrustopics, walrususers, walrusmirrors]
  verbs: [list, watch]
- apiGroups: [walrus.io]
  resources: [walrustopics/status, walrususers/status, walrusmirrors/status]
  verbs: [patch]
# The finalizer of deletionPolicy: Delete. Nothing is deleted if the cluster's namespace goes.
- apiGroups: [walrus.io]
  resources: [walrustopics, walrususers]
  verbs: [patch]
- apiGroups: ['']
  resources: [namespaces]
  verbs: [get]
# The workers of a WalrusMirror have a user of their own.
- apiGroups: [walrus.io]
  resources: [walrususers]
  verbs: [get, create]
# Owner references that block the owner's deletion need it, where the API server enforces that.
- apiGroups: [walrus.io]
  resources: [walrusclusters/finalizers]
  verbs: [update]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [apps]
  resources: [statefulsets/scale]
  verbs: [update]
- apiGroups: ['']
  resources: [pods]
  verbs: [list, watch, patch, delete]
- apiGroups: ['']
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: ['']
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: ['']
  resources: [services, serviceaccounts]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
# Only where the API server has them: see spec.monitoring.
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors, prometheusrules]
  verbs: [get, list, watch, create, patch, delete]
# Certificates, passwords and tokens of clusters and their users: see spec.security.
- apiGroups: ['']
  resources: [secrets]
  verbs: [get, create, patch]
# Only where the API server has them: see spec.security.tls.issuerRef.
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: ['']
  resources: [events]
  verbs: [list, create]
{{- end -}}

{{/* Hosts and volumes belong to no namespace, so an operator of one namespace cannot have these: see "A lost disk" in docs/kubernetes-runbook.md. */}}
{{- define "walrus.hostRules" -}}
- apiGroups: ['']
  resources: [nodes]
  verbs: [list]
- apiGroups: ['']
  resources: [persistentvolumes]
  verbs: [get, list, patch]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [get]
{{- end -}}

{{/* Names no user, so that a platform can assign one. The image's is 10001. */}}
{{- define "walrus.podSecurity" -}}
{{- $strict := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{- mergeOverwrite $strict (.Values.operator.podSecurityContext | default dict) | toYaml -}}
{{- end }}
