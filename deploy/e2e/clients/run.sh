#!/bin/sh
# Runs in a pod, and lets one client store "hello" and print it: run.sh TOOLS CLIENT
# A client gets only the names of the bucket and of the endpoint in its own terms. FIRST_COMMAND and DUCKDB_SETTING are lines of the manual.
set -eu
tools=$1 PATH=$1/python/bin:$1/conda/bin:$PATH HOME=$(mktemp -d)
cd "$HOME"
echo hello >hello
eval "${FIRST_COMMAND:-}" >&2
remote=":s3,provider=Other,env_auth,endpoint='$AWS_ENDPOINT_URL':$BUCKET_NAME"

case $2 in
  awscli) aws s3 cp --quiet hello "s3://$BUCKET_NAME/awscli" && aws s3 cp "s3://$BUCKET_NAME/awscli" - ;;
  boto3) python3 - <<END ;;
import boto3
file = boto3.resource("s3").Object("$BUCKET_NAME", "boto3")
file.put(Body=b"hello")
print(file.get()["Body"].read().decode())
END
  django-storages) python3 - <<END ;;
import io, django.conf
django.conf.settings.configure()
from storages.backends.s3 import S3Storage
storage = S3Storage(bucket_name="$BUCKET_NAME")
print(storage.open(storage.save("django", io.BytesIO(b"hello"))).read().decode())
END
  pyarrow) python3 - <<END ;;
import pyarrow.fs
files = pyarrow.fs.S3FileSystem(endpoint_override="$AWS_ENDPOINT_URL")
with files.open_output_stream("$BUCKET_NAME/pyarrow") as stream:
    stream.write(b"hello")
print(files.open_input_stream("$BUCKET_NAME/pyarrow").read().decode())
END
  obstore) python3 - <<END ;;
import datetime, obstore.store
store = obstore.store.S3Store("$BUCKET_NAME", retry_config={"max_retries": 1, "retry_timeout": datetime.timedelta(seconds=9),
    "backoff": {"init_backoff": datetime.timedelta(seconds=1), "max_backoff": datetime.timedelta(seconds=1), "base": 2}})
store.put("obstore", b"hello")
print(bytes(store.get("obstore").bytes()).decode())
END
  DuckDB) "$tools/conda/bin/python" - <<END ;;
import duckdb
# conda-forge builds the extension itself, and cannot sign it.
duckdb = duckdb.connect(config={"extension_directory": "$tools/conda/duckdb/extensions", "allow_unsigned_extensions": True})
duckdb.sql("LOAD httpfs; SET s3_endpoint = '${AWS_ENDPOINT_URL#https://}'; SET s3_url_style = 'path'; ${DUCKDB_SETTING:-}")
duckdb.sql("COPY (SELECT 'hello') TO 's3://$BUCKET_NAME/duckdb.parquet'")
print(duckdb.sql("FROM 's3://$BUCKET_NAME/duckdb.parquet'").fetchone()[0])
END
  Go) "$tools/go/client" ;;
  JavaScript) NODE_PATH=$tools/node/node_modules node - <<END ;;
const s3 = new (require("@aws-sdk/client-s3").S3)(), file = {Bucket: "$BUCKET_NAME", Key: "javascript"};
s3.putObject({...file, Body: "hello"}).then(() => s3.getObject(file)).then(answer => answer.Body.transformToString()).then(console.log);
END
  Java)
    cat >Client.java <<END
void main() {
    var s3 = software.amazon.awssdk.services.s3.S3Client.create();
    s3.putObject(file -> file.bucket("$BUCKET_NAME").key("java"), Path.of("hello"));
    IO.println(s3.getObjectAsBytes(file -> file.bucket("$BUCKET_NAME").key("java")).asUtf8String());
}
END
    java -XX:TieredStopAtLevel=1 --class-path "$tools/java/lib/*" Client.java
    ;;
  restic)
    export RESTIC_REPOSITORY="s3:$AWS_ENDPOINT_URL/$BUCKET_NAME/restic" RESTIC_PASSWORD=password
    restic init --quiet >/dev/null && restic backup --quiet hello && restic dump latest hello
    ;;
  mc)
    export MC_HOST_moorage="https://$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY@${AWS_ENDPOINT_URL#https://}"
    mc cp --quiet hello "moorage/$BUCKET_NAME/mc" >&2 && mc cat "moorage/$BUCKET_NAME/mc"
    ;;
  rclone) rclone --retries 1 --low-level-retries 1 copy hello "$remote/rclone" && rclone cat "$remote/rclone/hello" ;;
  rclone-1.60) "$tools/debian/usr/bin/rclone" --retries 1 --low-level-retries 1 copy hello "$remote/old" && "$tools/debian/usr/bin/rclone" cat "$remote/old/hello" ;;
  docker-registry)
    cat >registry.yaml <<END
version: 0.1
log: {level: error, accesslog: {disabled: true}}
http: {addr: "127.0.0.1:5000"}
storage: {s3: {region: $AWS_REGION, regionendpoint: "$AWS_ENDPOINT_URL", bucket: $BUCKET_NAME, rootdirectory: /registry}, redirect: {disable: true}}
END
    "$tools/debian/usr/bin/docker-registry" serve registry.yaml >&2 &
    trap 'kill $!' EXIT
    blobs=http://127.0.0.1:5000/v2/app/blobs digest=sha256:$(sha256sum hello | cut -d ' ' -f 1)
    upload=$(curl -fsS --retry 5 --retry-delay 1 --retry-connrefused -X POST -w '%header{location}' "$blobs/uploads/")
    curl -fsS -T hello "$upload&digest=$digest" && curl -fsS "$blobs/$digest"
    ;;
  *) echo "there is no client $2" >&2 && exit 64 ;;
esac
