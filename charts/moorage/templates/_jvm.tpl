{{/* Returns a set of options from jvm.properties. Takes a list of the chart's context and the set's name without "jvm_". */}}
{{- define "moorage.jvmOptions" -}}
{{- $line := regexFind (printf "(?m)^jvm_%s=.*" (last .)) ((first .).Files.Get "jvm.properties") -}}
{{- $options := required (printf "jvm.properties lacks jvm_%s" (last .)) $line | trimPrefix (printf "jvm_%s=" (last .)) | trim -}}
{{- range $included := regexFindAll "[$][{]jvm_[a-z0-9_]+[}]" $options -1 -}}
{{- $name := $included | trimPrefix "${jvm_" | trimSuffix "}" -}}
{{- $options = replace $included (include "moorage.jvmOptions" (list (first $) $name)) $options -}}
{{- end -}}
{{- $options -}}
{{- end -}}
