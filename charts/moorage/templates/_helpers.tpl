{{- define "moorage.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 40 | trimSuffix "-" -}}
{{- end -}}

{{/* Name of all objects in the release, short enough for suffixes. A release's name may have dots, which a Service's may not. */}}
{{- define "moorage.fullname" -}}
{{- $name := .Release.Name -}}
{{- if .Values.fullnameOverride -}}
{{- $name = .Values.fullnameOverride -}}
{{- else if not (contains (include "moorage.name" .) $name) -}}
{{- $name = printf "%s-%s" $name (include "moorage.name" .) -}}
{{- end -}}
{{- $name | replace "." "-" | trunc 40 | trimAll "-" -}}
{{- end -}}

{{/* Name of the objects that have no namespace. Not shortened: that would give two of them the same name. */}}
{{- define "moorage.globalName" -}}
{{- printf "%s-%s" .Release.Namespace (include "moorage.fullname" .) -}}
{{- end -}}

{{/* Name of the operator's Service, which must begin with a letter. */}}
{{- define "moorage.service" -}}
{{- $name := include "moorage.fullname" . -}}
{{- if regexMatch "^[0-9]" $name }}moorage-{{ end }}{{ $name -}}
{{- end -}}

{{- define "moorage.selector" -}}
app.kubernetes.io/name: {{ include "moorage.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: operator
{{- end -}}

{{- define "moorage.labels" -}}
{{ include "moorage.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | replace "+" "_" | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{- end -}}

{{/* Labels of the hooks' pods. Their component differs, so that the operator's Service and PodDisruptionBudget do not select them. */}}
{{- define "moorage.hookLabels" -}}
app.kubernetes.io/name: {{ include "moorage.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: {{ .component }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "moorage.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "moorage.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- default "default" .Values.serviceAccount.name -}}
{{- end -}}
{{- end -}}

{{/* A released chart has the digest of its image in an annotation. As the default of image.digest, it would override a user's tag. */}}
{{- define "moorage.image" -}}
{{- $tagged := printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) -}}
{{- $released := index .Chart.Annotations "moorage.io/image" | default "" -}}
{{- if .Values.image.digest -}}
{{- printf "%s@%s" .Values.image.repository .Values.image.digest -}}
{{- else if hasPrefix (printf "%s@" $tagged) $released -}}
{{- $released -}}
{{- else -}}
{{- $tagged -}}
{{- end -}}
{{- end -}}

{{/* Security context that passes the Pod Security Standard "restricted". OpenShift assigns the user itself, and refuses others. */}}
{{- define "moorage.podSecurity" -}}
runAsNonRoot: true
{{- if not (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
runAsUser: 10001
runAsGroup: 10001
{{- end }}
seccompProfile:
  type: RuntimeDefault
{{- end -}}
{{- define "moorage.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end -}}

{{/* Container that runs one of the programs in the image. */}}
{{- define "moorage.program" -}}
image: {{ include "moorage.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  {{- include "moorage.containerSecurity" . | nindent 2 }}
volumeMounts:
  - name: tmp
    mountPath: /tmp
{{- end -}}

{{- define "moorage.pullSecrets" -}}
{{- with .Values.imagePullSecrets -}}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end -}}
{{- end -}}

{{/* Labels of the ServiceMonitors that the operator creates, such as release=prometheus,team=storage. */}}
{{- define "moorage.serviceMonitorLabels" -}}
{{- $labels := list -}}
{{- range $name, $value := .Values.serviceMonitor.labels -}}
{{- $labels = append $labels (printf "%s=%s" $name $value) -}}
{{- end -}}
{{- join "," $labels -}}
{{- end -}}

{{/* Names of the custom resource definitions, to restrict permissions to them. */}}
{{- define "moorage.definitions" -}}
- backups.moorage.io
- bucketclaims.moorage.io
- imports.moorage.io
- restores.moorage.io
- scheduledbackups.moorage.io
- snapshots.moorage.io
- storageclusters.moorage.io
- storageusers.moorage.io
- volumes.moorage.io
{{- end -}}

{{/* The watched namespaces as a JSON array; empty: all. */}}
{{- define "moorage.watchNamespaces" -}}
{{- if .Values.watchAllNamespaces -}}
[]
{{- else -}}
{{- default (list .Release.Namespace) .Values.watchNamespaces | toJson -}}
{{- end -}}
{{- end -}}

{{/* The namespace of the cluster that the Ingress exposes, because an Ingress reaches only the Services of its own namespace. */}}
{{- define "moorage.ingressNamespace" -}}
{{- $watched := include "moorage.watchNamespaces" . | fromJsonArray -}}
{{- $namespace := .Values.ingress.namespace | default (ternary (first $watched) .Release.Namespace (eq (len $watched) 1)) -}}
{{- if and $watched (not (has $namespace $watched)) -}}
{{- fail (printf "ingress.namespace: the operator does not watch %s; name the namespace of the StorageCluster, one of %s" $namespace (join ", " $watched)) -}}
{{- end -}}
{{- $namespace -}}
{{- end -}}

{{/*
Labels that keep a pod out of Istio. The pods have their own TLS, and a sidecar would keep a Job running. Takes the user's labels and
annotations as .labels and .annotations, whose values count.
*/}}
{{- define "moorage.podLabels" -}}
{{- $inject := get (default dict .annotations) "sidecar.istio.io/inject" | default "false" -}}
{{- merge (dict) (default dict .labels) (dict "sidecar.istio.io/inject" $inject "istio.io/dataplane-mode" "none") | toYaml -}}
{{- end -}}

{{/* Annotations that keep a pod out of Linkerd, and let the cluster autoscaler evict it despite the emptyDir volumes in .scratch. */}}
{{- define "moorage.podAnnotations" -}}
{{- $ours := dict "linkerd.io/inject" "disabled" "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" (default "tmp" .scratch) -}}
{{- merge (dict) (default dict .annotations) $ours | toYaml -}}
{{- end -}}

{{/*
Not empty if Prometheus sends the token of metrics-reader.yaml. If the chart may not give that token its right, Prometheus sends its own,
except on OpenShift, whose monitoring rejects a ServiceMonitor that names a file.
*/}}
{{- define "moorage.hasMetricsReader" -}}
{{- if or .Values.rbac.create (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}true{{ end -}}
{{- end -}}
{{- define "moorage.scrapeToken" -}}
{{- if include "moorage.hasMetricsReader" . -}}
authorization:
  credentials:
    name: {{ include "moorage.fullname" . }}-metrics-reader
    key: token
{{- else -}}
bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
{{- end -}}
{{- end -}}
