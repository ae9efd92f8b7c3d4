"""Uses the client that openapi-generator makes from /openapi. Its arguments are the URL, an access key and its secret."""

import sys

import openapi_client as api

url, key, secret = sys.argv[1:]
client = api.ApiClient(api.Configuration(host=url, username=key, password=secret))
volumes, files, keys = api.VolumesApi(client), api.FilesApi(client), api.KeysApi(client)

volumes.create_volume(api.NewVolume(name="generated", quota=api.Quota(bytes=5 << 30)))
assert volumes.get_volume("generated").quota.bytes == 5 << 30

path, content = "docs/2027/ä b+c.bin", bytes(range(256)) * 1000
stored = files.put_file("generated", path, body=content, if_none_match="*")
assert (stored.key, stored.size) == (path, len(content))
assert files.list_files("generated").common_prefixes == ["docs/"]
assert [item.key for item in files.list_files("generated", prefix="docs/2027/").items] == [path]
assert files.get_file("generated", path) == content
assert files.get_file("generated", path, range="bytes=1-2") == content[1:3]
files.change_file(volume="generated", path=path, op="append", body=b"end")
assert files.get_file("generated", path) == content + b"end"
files.delete_file("generated", path)
assert files.list_files("generated", recursive=True).items == []

keys.put_key("generated", "a/b", body=b"1")
keys.change_key(volume="generated", path="a/b", op="cas", operation=api.Operation(expectedValue="1", value="2"))
assert keys.get_key("generated", "a/b").value == "2"
