#!/usr/bin/env bash
# Installs the clients of the scenario "clients" into a directory, unless they are there: install.sh DIRECTORY
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd) tools=$1
wanted=$(cat "$0" "$here/client.go" | sha256sum)
[ "$(cat "$tools/installed" 2>/dev/null)" != "$wanted" ] || exit 0
mkdir -p "$tools"/{debian,go,java,node}
cd "$tools"

# DuckDB's extension decides the version of Python.
[ -d conda ] || micromamba create --yes --quiet --prefix "$tools/conda" --channel conda-forge \
  python-duckdb duckdb-extension-httpfs nodejs restic rclone minio-client
# Unlike conda's, this machine's Python finds its CAs in /etc/ssl, as that of the usual images does.
mkdir -p python && cp -a "$(python3 -c 'import sys; print(sys.base_prefix)')"/{bin,lib} python/
python/bin/python3 -m pip install --quiet --no-compile awscli boto3 django django-storages obstore pyarrow
npm install --prefix node --silent --ignore-scripts --no-audit @aws-sdk/client-s3
(cd debian && apt-get download -qq docker-registry rclone && for package in *.deb; do dpkg --extract "$package" .; done)
(cd go && cp "$here/client.go" . && { [ -f go.mod ] || go mod init client; } &&
  go get github.com/aws/aws-sdk-go-v2/{config@v1.33.26,service/s3@v1.116.1} && go mod tidy && CGO_ENABLED=0 go build)
cat >java/pom.xml <<END
<project><modelVersion>4.0.0</modelVersion><groupId>client</groupId><artifactId>client</artifactId><version>1</version>
<dependencies><dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId>
<version>$(sed -n 's/.*<awssdk.version>\(.*\)<.*/\1/p' "$here/../../../pom.xml")</version></dependency></dependencies></project>
END
(cd "$here/../../.." && ./mvnw --quiet --file "$tools/java/pom.xml" dependency:copy-dependencies -DoutputDirectory="$tools/java/lib")
echo "$wanted" >installed
