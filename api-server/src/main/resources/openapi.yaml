openapi: 3.1.0
info:
  title: Moorage
  version: '${project.version}'
  description: 'Files, keys and changes of volumes, and the administration of the cluster. Every response has an X-Request-Id. Requests may set the consistency of reads (X-Consistency: strong, quorum or eventual) and a deadline (X-Deadline-Ms: 1 to 60000). Errors are problem documents (RFC 9457). Every request needs credentials (401) and the rights of its user (403), except the two health probes. A user who may not see something gets the same answer whether it exists or not. In requests, a number whose name ends with its unit may also be a text with a unit ("10GB", "7d"), and a quota may be a size alone, under the name quota or size. A request that changes something is refused if it has a parameter, a header of this API or a body that its operation does not declare. Where x-forms lists several forms of an operation, the first form whose op, path and flag fit the request declares what it obeys. The x-record of a schema names its record in the Java package io.moorage.sdk.model.'
  license:
    name: Apache-2.0
    identifier: Apache-2.0
security: [{accessKey: []}, {token: []}, {signature: []}]
paths:
  /:
    get: {operationId: getStartPage, tags: [server], summary: Show a page with links, responses: {'200': {description: HTML, content: {text/html: {schema: {type: string}}}}}}
  /openapi:
    get: {operationId: getOpenApi, tags: [server], summary: Get this document, responses: {'200': {description: YAML, content: {application/yaml: {schema: {type: string, format: binary}}}}}}
  /version:
    get: {operationId: getVersion, tags: [server], summary: Get the version of this server, responses: {'200': {description: 'JSON: version', content: {application/json: {schema: {$ref: '#/components/schemas/ServerSettingsVersion'}}}}}}
  /storage/volumes:
    get:
      operationId: listVolumes
      tags: [volumes]
      summary: 'List volumes; with deleted, those that were deleted and whose data is still stored'
      parameters: [{name: deleted, in: query, schema: {type: boolean}}]
      responses: {'200': {description: Volumes, content: {application/json: {schema: {type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/Volume'}}}}}}}}
    post:
      operationId: createVolume
      tags: [volumes]
      summary: 'Create a volume, empty or as a clone; idempotent for an equal request'
      parameters: [{$ref: '#/components/parameters/wait'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NewVolume'}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/Volume'}}}}
        '200': {description: An equal volume exists already, content: {application/json: {schema: {$ref: '#/components/schemas/Volume'}}}}
        '202': {$ref: '#/components/responses/Accepted'}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/volumes/{volume}':
    parameters: [{name: volume, in: path, required: true, description: The name or the id of the volume, schema: {type: string}}]
    get:
      operationId: getVolume
      tags: [volumes]
      summary: 'Show a volume with its usage and replicas; with wait, once it is neither being created nor deleted'
      description: 'With `wait`, the answer comes when the volume is usable or gone (404).'
      parameters: [{$ref: '#/components/parameters/wait'}]
      responses: {'200': {description: The volume, content: {application/json: {schema: {$ref: '#/components/schemas/Volume'}}}}, default: {$ref: '#/components/responses/Problem'}}
    patch:
      operationId: updateVolume
      tags: [volumes]
      summary: 'Change quota, consistency, labels, change feed or history window'
      description: >-
        Needs an Admin grant to change the history window.
        Concurrent changes are merged: the API server applies yours to the newest resource, and answers 409 `conflict` after six
        failed attempts.
      parameters: [{$ref: '#/components/parameters/wait'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/VolumeChange'}}}}
      responses: {'200': {description: The volume, content: {application/json: {schema: {$ref: '#/components/schemas/Volume'}}}}, '202': {$ref: '#/components/responses/Accepted'}, default: {$ref: '#/components/responses/Problem'}}
    put:
      operationId: replaceVolume
      tags: [volumes]
      summary: 'Like PATCH, but fields that the body lacks get the values of a new volume'
      description: 'These are no quota, no rate limits, the consistency quorum, and no labels. The history window and the keys stay. The body may also be a volume that GET has returned.'
      parameters: [{$ref: '#/components/parameters/wait'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/VolumeChange'}}}}
      responses: {'200': {description: The volume, content: {application/json: {schema: {$ref: '#/components/schemas/Volume'}}}}, '202': {$ref: '#/components/responses/Accepted'}, default: {$ref: '#/components/responses/Problem'}}
    delete:
      operationId: deleteVolume
      tags: [volumes]
      summary: Delete a volume and its data at once; force is needed if it has entries
      description: >-
        Without `force=true`, a volume with entries is refused with 409 `not-empty`. With it, the data is deleted at once, also
        that of a volume whose Volume resource was deleted before. Afterwards the name is free.
      parameters: [{name: force, in: query, schema: {type: boolean}}, {$ref: '#/components/parameters/wait'}]
      responses: {'204': {description: Deleted}, '202': {$ref: '#/components/responses/Accepted'}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/volumes/{volume}/resource':
    parameters: [{$ref: '#/components/parameters/volume'}]
    get:
      operationId: getVolumeResource
      tags: [volumes]
      summary: Show the spec of the Volume resource
      description: 'Needs the role Admin.'
      responses: {'200': {description: 'namespace, generation and spec', content: {application/json: {schema: {$ref: '#/components/schemas/VolumeResource'}}}}, default: {$ref: '#/components/responses/Problem'}}
    put:
      operationId: replaceVolumeResource
      tags: [volumes]
      summary: 'Replace the spec, unless it has changed since this generation'
      description: 'Answers 409 if the resource has another generation. Needs the role Admin.'
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/VolumeResourceReplacement'}}}}
      responses: {'200': {description: 'namespace, generation and spec', content: {application/json: {schema: {$ref: '#/components/schemas/VolumeResource'}}}}, default: {$ref: '#/components/responses/Problem'}}
    delete:
      operationId: deleteVolumeResource
      tags: [volumes]
      summary: Delete the Volume resource; its deletionPolicy decides about the data
      description: 'Does what `kubectl delete` does. Needs an Admin grant.'
      responses: {'204': {description: Deleted}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/volumes/{volume}/protection':
    parameters: [{$ref: '#/components/parameters/volume'}]
    get:
      operationId: getProtection
      tags: [volumes]
      summary: Show the backups and the second site of a volume
      description: 'Needs the role Viewer or an Admin grant.'
      responses:
        '200': {description: 'lastGoodBackup, backups, schedules, backupsProblem, secondSite and keptAfterDeletion', content: {application/json: {schema: {$ref: '#/components/schemas/Protection'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/volumes/{volume}/unreadable':
    parameters: [{$ref: '#/components/parameters/volume'}]
    get:
      operationId: listUnreadableFiles
      tags: [volumes]
      summary: List files whose bytes or key are known to be missing or damaged; each page covers a part of the volume
      parameters:
        - {name: startAfter, in: query, description: The next of the previous page, schema: {type: string}}
        - {name: directory, in: query, description: 'List only the current files below this directory, which is empty or ends with "/". The right to list it is enough', schema: {type: string}}
      responses:
        '200': {description: 'The files, the startAfter of the next page, and the replicas that did not answer (silent), which may have the lost bytes', content: {application/json: {schema: {$ref: '#/components/schemas/CheckReportUnreadable'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/volumes/{volume}/unlocked':
    parameters: [{$ref: '#/components/parameters/volume'}]
    get:
      operationId: listUnlockedVersions
      tags: [volumes]
      summary: List versions of files that have no retention of Object Lock; each page covers 1,000 versions
      description: 'A page may be empty. While it is `truncated`, continue with `startAfter`.'
      parameters: [{name: startAfter, in: query, description: The next of the previous page, schema: {type: string}}]
      responses:
        '200': {description: The versions, content: {application/json: {schema: {$ref: '#/components/schemas/UnlockedVersions'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/volumes/{volume}/check':
    parameters: [{$ref: '#/components/parameters/volume'}]
    post:
      operationId: checkVolume
      tags: [volumes]
      summary: 'Check entries, reference counts and extents in all groups against each other, while the volume is in use'
      description: 'With `startAfter`, empty at first, the answer comes within seconds and covers one part. Continue with its `next` until that is empty, and repeat a part that fails. Join the lists, add up the numbers of lost, left-over and cold extents and of those in other groups, and take the maximum of the other numbers.'
      parameters:
        - {name: repair, in: query, description: 'Repair differences between groups: hold lost extents again, free left-over ones', schema: {type: boolean}}
        - {name: startAfter, in: query, description: 'The next of the previous part. Without it, the answer comes when the whole check has ended', schema: {type: string}}
        - {name: elapsedMs, in: query, description: 'Time since the first request of the present stage; without it, there is no secondsLeft', schema: {type: integer, format: int64}}
      responses: {'200': {description: 'Numbers of checked records, and the differences found', content: {application/json: {schema: {$ref: '#/components/schemas/CheckReport'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/volumes/{volume}/check-contents':
    parameters: [{$ref: '#/components/parameters/volume'}]
    post:
      operationId: checkContents
      tags: [volumes]
      summary: Read and verify all copies, shards and cold objects of the next 128 MiB, so that a check knows of damaged ones
      parameters:
        - {name: startAfter, in: query, description: The next of the previous answer, schema: {type: string}}
        - {name: elapsedMs, in: query, description: 'Time since the first request of the present stage; without it, there is no secondsLeft', schema: {type: integer, format: int64}}
      responses: {'200': {description: The bytes read and the damaged copies found, content: {application/json: {schema: {$ref: '#/components/schemas/CheckReportContents'}}}}, default: {$ref: '#/components/responses/Problem'}}
  /storage/snapshot:
    post:
      operationId: snapshotAllVolumes
      tags: [snapshots]
      summary: 'Create a snapshot of the same name in every volume, one after the other'
      description: 'Needs the role Operator.'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewSnapshot'}}}}
      responses:
        '201': {description: 'name, and the snapshots in items', content: {application/json: {schema: {$ref: '#/components/schemas/SnapshotOfAll'}}}}
        '207': {description: 'The same, but some volumes got no snapshot: failed has volume and detail of each', content: {application/json: {schema: {$ref: '#/components/schemas/SnapshotOfAll'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/volumes/{volume}/snapshots':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    get:
      operationId: listSnapshots
      tags: [snapshots]
      summary: 'List the snapshots of a volume, oldest first'
      description: >-
        A Snapshot resource whose name is taken in its volume appears as `NAME_VERSION`. Needs any grant for the volume, or the
        role Viewer.
      responses:
        '200': {description: Snapshots, content: {application/json: {schema: {type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/Snapshot'}}}}}}}
        default: {$ref: '#/components/responses/Problem'}
    post:
      operationId: createSnapshot
      tags: [snapshots]
      summary: Create a snapshot
      description: 'A volume has at most 1000, besides Snapshot resources. Needs an Admin grant, or the role Operator.'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewSnapshot'}}}}
      responses: {'201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/Snapshot'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/volumes/{volume}/snapshots/{name}':
    parameters: [{$ref: '#/components/parameters/volume'}, {name: name, in: path, required: true, schema: {type: string}}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    get:
      operationId: getSnapshot
      tags: [snapshots]
      summary: 'Show a snapshot, and measure the space that deleting it would free'
      description: 'Needs any grant for the volume, or the role Viewer.'
      responses: {'200': {description: The snapshot, content: {application/json: {schema: {$ref: '#/components/schemas/Snapshot'}}}}, default: {$ref: '#/components/responses/Problem'}}
    delete:
      operationId: deleteSnapshot
      tags: [snapshots]
      summary: Delete a snapshot that belongs to no Snapshot resource
      description: 'Answers 409 if it belongs to one. Needs an Admin grant.'
      responses: {'204': {description: Deleted}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/volumes/{volume}/difference':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    get:
      operationId: listDifferences
      tags: [snapshots]
      summary: 'List the keys that differ between two states, in byte order'
      description: >-
        The present and relative times move between pages; use snapshots or absolute times for an exact result. Needs a grant for
        the path.
      parameters:
        - {name: from, in: query, required: true, description: Name of a snapshot or a time, schema: {type: string}}
        - {name: to, in: query, description: 'Name of a snapshot or a time; default: the present', schema: {type: string}}
        - {name: path, in: query, description: 'A file, or a directory with "/" at its end; default: the whole volume', schema: {type: string}}
        - {name: startAfter, in: query, description: The next of the previous page, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}}
      responses:
        '200': {description: 'A page, which may be short or empty although more follow', content: {application/json: {schema: {$ref: '#/components/schemas/StateDifference'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/volumes/{volume}/restore':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    post:
      operationId: restoreVolume
      tags: [snapshots]
      summary: 'Make a volume, directory or file equal to an earlier state, atomically; the present state becomes a snapshot'
      description: 'Needs an Admin grant.'
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Restore'}}}}
      responses:
        '200': {description: 'Numbers of keys (added, changed, removed), and undoSnapshot, which is null if nothing changed', content: {application/json: {schema: {$ref: '#/components/schemas/StateRestoreResult'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/volumes/{volume}/replication':
    parameters: [{$ref: '#/components/parameters/volume'}]
    post:
      operationId: replicate
      tags: [internal]
      summary: Receive changes from the volume's other site; only for Moorage's operator
      requestBody: {description: 'A length-delimited StandbyRequest of standby.proto, and then its content', required: true, content: {application/x-protobuf: {schema: {type: string, format: binary}}}}
      responses: {'200': {description: A StandbyResponse, content: {application/x-protobuf: {schema: {type: string, format: binary}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/volumes/{volume}/mounts':
    parameters: [{$ref: '#/components/parameters/volume'}]
    get:
      operationId: listExclusiveMounts
      tags: [volumes]
      summary: 'List the exclusive mounts of a volume, oldest first'
      description: 'A mount whose lease has expired is not listed. Needs the role Operator or an Admin grant.'
      responses:
        '200': {description: Exclusive mounts, content: {application/json: {schema: {type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/ExclusiveMount'}}}}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/volumes/{volume}/mounts/{lease}':
    parameters: [{$ref: '#/components/parameters/volume'}, {name: lease, in: path, required: true, schema: {type: string}}]
    delete:
      operationId: endExclusiveMount
      tags: [volumes]
      summary: End the lease of an exclusive mount; the volume never gets the changes that the mount has not sent
      description: 'Needs an Admin grant.'
      responses: {'204': {description: Ended}, default: {$ref: '#/components/responses/Problem'}}
  '/mounts/{volume}':
    parameters: [{$ref: '#/components/parameters/volume'}]
    post:
      operationId: callMount
      tags: [internal]
      summary: Carry out one call of a mount daemon in a mountable volume
      requestBody: {description: 'A length-delimited MountRequest of mount.proto, and then the bytes of a write', required: true, content: {application/x-protobuf: {schema: {type: string, format: binary}}}}
      responses: {'200': {description: 'A length-delimited MountResponse, and then the bytes of a read', content: {application/x-protobuf: {schema: {type: string, format: binary}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/volumes/{volume}/batch':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    post:
      operationId: putFiles
      tags: [files]
      summary: 'Write many small files and directories, each as a PUT would; not atomic'
      description: >-
        Each file is stored whole or not at all, but after a 503 any of the files may be stored. A batch takes no conditions, such
        as `If-None-Match`.
      parameters: [{$ref: '#/components/parameters/session'}]
      requestBody: {description: At most 2 MiB, required: true, content: {application/json: {schema: {$ref: '#/components/schemas/FileBatch'}}}}
      responses:
        '200': {description: 'A result for each file, in their order: its key and status 200, or its key and the members of a problem', content: {application/json: {schema: {$ref: '#/components/schemas/FileBatchResults'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/volumes/{volume}/files':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    get:
      operationId: listFiles
      tags: [files]
      summary: 'List the top directory of a volume, or with prefix any other'
      parameters:
        - {$ref: '#/components/parameters/prefix'}
        - {$ref: '#/components/parameters/delimiter'}
        - {$ref: '#/components/parameters/recursiveList'}
        - {$ref: '#/components/parameters/contents'}
        - {$ref: '#/components/parameters/omitDenied'}
        - {$ref: '#/components/parameters/startAfter'}
        - {$ref: '#/components/parameters/listLimit'}
        - {$ref: '#/components/parameters/snapshot'}
        - {$ref: '#/components/parameters/at'}
        - {$ref: '#/components/parameters/asOf'}
      responses: {'200': {$ref: '#/components/responses/Listing'}, default: {$ref: '#/components/responses/Problem'}}
    delete:
      operationId: deleteAllFiles
      tags: [files]
      summary: Delete everything in the volume; needs recursive=true
      parameters:
        - {$ref: '#/components/parameters/recursiveDeletion'}
        - {$ref: '#/components/parameters/ignoreMissing'}
        - {$ref: '#/components/parameters/session'}
        - {$ref: '#/components/parameters/deletionCursor'}
      responses: {'200': {description: Number of deleted entries, content: {application/json: {schema: {$ref: '#/components/schemas/FileListingDeleted'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/volumes/{volume}/files/{path}':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/path'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    get:
      operationId: getFile
      tags: [files]
      summary: 'Read a file, or list a directory (path ends with "/")'
      description: >-
        A read supports `Range`, `If-Range` and conditional requests (RFC 9110). Treat the ETag as opaque. It is a strong validator,
        and never matches other content, even after a restore. `X-Moorage-Cold-Bytes` counts the bytes of the file that are in a cold store.


        With `recursive=true&contents=true`, files of up to 64 KiB have the `content` of the listed version. A page then ends
        early at 1 MiB of contents, or at a limit of requests. Fetch a file without `content` by a GET, which returns it or the
        reason.
      parameters:
        - {name: Range, in: header, schema: {type: string}}
        - {name: If-Range, in: header, schema: {type: string}}
        - {$ref: '#/components/parameters/ifMatch'}
        - {$ref: '#/components/parameters/ifNoneMatch'}
        - {$ref: '#/components/parameters/ifModifiedSince'}
        - {$ref: '#/components/parameters/ifUnmodifiedSince'}
        - {$ref: '#/components/parameters/wantReprDigest'}
        - {$ref: '#/components/parameters/wantContentDigest'}
        - {$ref: '#/components/parameters/prefix'}
        - {$ref: '#/components/parameters/delimiter'}
        - {$ref: '#/components/parameters/recursiveList'}
        - {$ref: '#/components/parameters/contents'}
        - {$ref: '#/components/parameters/omitDenied'}
        - {$ref: '#/components/parameters/startAfter'}
        - {$ref: '#/components/parameters/listLimit'}
        - {$ref: '#/components/parameters/snapshot'}
        - {$ref: '#/components/parameters/at'}
        - {$ref: '#/components/parameters/asOf'}
      responses:
        '200': {description: 'The bytes, or the list', content: {application/octet-stream: {schema: {type: string, format: binary}}, application/json: {schema: {$ref: '#/components/schemas/Listing'}}}}
        '206': {description: The requested range, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        '304': {description: Not modified}
        default: {$ref: '#/components/responses/Problem'}
    head:
      operationId: headFile
      tags: [files]
      summary: Get the headers of a file
      description: X-Moorage-Cold-Bytes says how many of its bytes are in a cold store; it is absent if none are.
      parameters:
        - {$ref: '#/components/parameters/ifMatch'}
        - {$ref: '#/components/parameters/ifNoneMatch'}
        - {$ref: '#/components/parameters/ifModifiedSince'}
        - {$ref: '#/components/parameters/ifUnmodifiedSince'}
        - {$ref: '#/components/parameters/wantReprDigest'}
        - {$ref: '#/components/parameters/wantContentDigest'}
        - {$ref: '#/components/parameters/snapshot'}
        - {$ref: '#/components/parameters/at'}
        - {$ref: '#/components/parameters/asOf'}
      responses: {'200': {description: Headers}, default: {$ref: '#/components/responses/Problem'}}
    put:
      operationId: putFile
      tags: [files]
      summary: 'Write a file atomically, or create a directory (path ends with "/")'
      description: >-
        `Content-Type` and the headers `X-Moorage-Meta-*` are stored. For a directory that exists, they replace its metadata.
        `Content-Digest` and `Repr-Digest` (RFC 9530, sha-256 and sha-512) are verified and stored.
        A chunked body that turns out to be empty replaces no content, unless the request has a condition or a digest.


        In a mountable volume, `X-Moorage-Posix` sets the owner and replaces the extended attributes, as in
        `{"uid":1000,"gid":1000,"attributes":{"user.by":"YWRh"}}`. Mode and time are then those of the metadata `mode` and
        `mtime`; by default 0644, 0755 for a directory, and the present. Other volumes answer that header with 409
        `not-mountable`.
      x-forms:
        - {path: directory, obeys: [If-Match, If-None-Match, Content-Digest, Repr-Digest, X-Moorage-Meta-*, X-Moorage-Posix, X-Moorage-S3, X-Moorage-Session]}
        - {path: file, obeys: [body, If-Match, If-None-Match, Content-Digest, Repr-Digest, X-Moorage-Meta-*, X-Moorage-Posix, X-Moorage-S3, X-Moorage-Session]}
      parameters:
        - {$ref: '#/components/parameters/ifMatch'}
        - {$ref: '#/components/parameters/ifNoneMatch'}
        - {$ref: '#/components/parameters/contentDigest'}
        - {$ref: '#/components/parameters/reprDigest'}
        - {$ref: '#/components/parameters/posix'}
        - {$ref: '#/components/parameters/session'}
        - {name: X-Moorage-S3, in: header, description: The S3Fields to store as percent-encoded JSON. Policies judge the headers and tags as in a PutObject, schema: {type: string}}
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/Entry'}}}}
        '200': {description: Replaced an existing file, content: {application/json: {schema: {$ref: '#/components/schemas/Entry'}}}}
        default: {$ref: '#/components/responses/Problem'}
    post:
      operationId: changeFile
      tags: [files]
      summary: 'Append to a file, upload one in parts, or move or copy a file or directory'
      description: >-
        `append` appends the body; with `X-Append-Offset`, only if the file has that many bytes. Files may grow by many small
        appends, whose extents are joined in the background.


        `move` renames a file to the key `to`, or a tree if both names end with "/". `overwrite=true` replaces a file. `copy`
        copies likewise, and copies share their bytes.


        `begin-upload` takes the content type and the metadata of a PUT, and returns the id `upload`. `upload-part` stores the
        body as a `part`, and returns its `version`. `abort-upload` deletes the parts.


        `move-parts` completes an upload: it moves the parts `{"versions": [...]}` into the file, and answers as a PUT. It takes
        the conditions, digests and `X-Moorage-Posix` of a PUT; a digest costs a read of all parts. If `begin-upload` had
        one of these headers, `move-parts` must have it too. It may repeat the metadata of `begin-upload`, but not change it.
      x-forms:
        - {op: append, obeys: [body, If-Match, If-None-Match, X-Append-Offset, X-Moorage-Session]}
        - {op: move, path: file, obeys: [to, overwrite, toVersion, If-Match, If-None-Match, X-Moorage-Session]}
        - {op: move, path: directory, obeys: [to, overwrite, toVersion, X-Moorage-Session]}
        - {op: copy, path: file, obeys: [to, overwrite, toVersion, snapshot, at, asOf, If-Match, If-None-Match, X-Moorage-Session]}
        - {op: copy, path: directory, obeys: [to, overwrite, toVersion, snapshot, at, asOf, X-Moorage-Session]}
        - {op: begin-upload, obeys: [If-Match, If-None-Match, Content-Digest, Repr-Digest, X-Moorage-Meta-*, X-Moorage-Posix, X-Moorage-Session]}
        - {op: upload-part, obeys: [body, upload, part, Content-Digest, Repr-Digest, X-Moorage-Session]}
        - {op: move-parts, obeys: [body, upload, If-Match, If-None-Match, Content-Digest, Repr-Digest, X-Moorage-Meta-*, X-Moorage-Posix, X-Moorage-Session]}
        - {op: abort-upload, obeys: [upload, X-Moorage-Session]}
      parameters:
        - {name: op, in: query, required: true, schema: {type: string, enum: [append, move, copy, begin-upload, upload-part, move-parts, abort-upload]}}
        - {name: upload, in: query, description: The id that begin-upload has returned, schema: {type: string}}
        - {name: part, in: query, schema: {type: integer, minimum: 1, maximum: 10000}}
        - {name: to, in: query, schema: {type: string}}
        - {name: overwrite, in: query, schema: {type: boolean}}
        - {name: toVersion, in: query, description: Replace the target only if it has this version, schema: {type: string}}
        - {$ref: '#/components/parameters/snapshot'}
        - {$ref: '#/components/parameters/at'}
        - {$ref: '#/components/parameters/asOf'}
        - {name: X-Append-Offset, in: header, schema: {type: integer, format: int64}}
        - {$ref: '#/components/parameters/ifMatch'}
        - {$ref: '#/components/parameters/ifNoneMatch'}
        - {$ref: '#/components/parameters/contentDigest'}
        - {$ref: '#/components/parameters/reprDigest'}
        - {$ref: '#/components/parameters/posix'}
        - {$ref: '#/components/parameters/session'}
      requestBody: {description: 'The bytes; for move-parts, the JSON text of a FileParts', content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        '204': {description: The upload is aborted}
        '200': {description: 'The entry, the number of moved or copied entries, or a step of an upload', content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/Entry'}, {$ref: '#/components/schemas/FileListingTransferred'}, {$ref: '#/components/schemas/FilePartsStep'}]}}}}
        default: {$ref: '#/components/responses/Problem'}
        '201': {description: An append or an upload has created the file, content: {application/json: {schema: {$ref: '#/components/schemas/Entry'}}}}
    delete:
      operationId: deleteFile
      tags: [files]
      summary: 'Delete a file, an empty directory, or with recursive=true everything in a directory'
      x-forms:
        - {path: directory, flag: recursive, obeys: [recursive, ignoreMissing, X-Moorage-Cursor, X-Moorage-Session]}
        - {obeys: [recursive, ignoreMissing, If-Match, If-None-Match, X-Moorage-Session]}
      parameters:
        - {$ref: '#/components/parameters/recursiveDeletion'}
        - {$ref: '#/components/parameters/ignoreMissing'}
        - {$ref: '#/components/parameters/ifMatch'}
        - {$ref: '#/components/parameters/ifNoneMatch'}
        - {$ref: '#/components/parameters/session'}
        - {$ref: '#/components/parameters/deletionCursor'}
      responses:
        '204': {description: Deleted}
        '200': {description: Number of deleted entries, content: {application/json: {schema: {$ref: '#/components/schemas/FileListingDeleted'}}}}
        default: {$ref: '#/components/responses/Problem'}
  /storage/cluster:
    get:
      operationId: getCluster
      tags: [cluster]
      summary: Show the StorageCluster
      responses:
        '200': {description: 'name, namespace, conditions, capacityBytes, usedBytes, hasConsole, managesUsers, oneProcess and s3Endpoint', content: {application/json: {schema: {$ref: '#/components/schemas/ClusterState'}}}}
        default: {$ref: '#/components/responses/Problem'}
  /storage/traffic:
    get:
      operationId: getTraffic
      tags: [cluster]
      summary: Show the traffic of all API servers in the last hour
      description: 'Has rates, latencies and space for each minute.'
      responses:
        '200': {description: 'minutes, the busiest volumes and users, the growth of the stored data with its replicas, and a problem if servers may be missing', content: {application/json: {schema: {$ref: '#/components/schemas/TrafficReport'}}}}
        default: {$ref: '#/components/responses/Problem'}
  /storage/users:
    get:
      operationId: listUsers
      tags: [users]
      summary: 'List users, without their secrets'
      responses: {'200': {description: Users, content: {application/json: {schema: {type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/User'}}}}}}}}
    post:
      operationId: createUser
      tags: [users]
      summary: Create a user with an access key; only this response shows the secret
      description: >-
        In Kubernetes, API servers create, change and delete users only with `spec.api.manageUsers`, and import no keys: apply
        StorageUsers instead.
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NewUser'}}}}
      responses: {'201': {description: 'The user, with secretAccessKey', content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/users/{user}':
    parameters: [{name: user, in: path, required: true, schema: {type: string}}]
    patch:
      operationId: updateUser
      tags: [users]
      summary: Change the fields of a user that the body has
      description: 'Changes the rate limits that the body names; 0 removes one. The other fields are replaced.'
      parameters: [{$ref: '#/components/parameters/widen'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/UserChanges'}}}}
      responses: {'200': {description: The user, content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}}, default: {$ref: '#/components/responses/Problem'}}
    delete: {operationId: deleteUser, tags: [users], summary: Delete a user, parameters: [{$ref: '#/components/parameters/widen'}], responses: {'204': {description: Deleted}, default: {$ref: '#/components/responses/Problem'}}}
  '/storage/users/{user}/key':
    parameters: [{name: user, in: path, required: true, schema: {type: string}}]
    post:
      operationId: rotateAccessKey
      tags: [users]
      summary: Give a user a new access key; the former one works for spec.rotationGrace
      parameters: [{name: revoke, in: query, description: 'End the former keys at once, with their sessions and logins', schema: {type: boolean}}]
      responses: {'200': {description: 'The user, with secretAccessKey', content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/users/{user}/access':
    parameters: [{name: user, in: path, required: true, schema: {type: string}}]
    get:
      operationId: checkAccess
      tags: [users]
      summary: 'Tell whether a user may do something, and by which rule'
      description: 'The user `anonymous` stands for requests without credentials.'
      parameters:
        - {name: action, in: query, required: true, schema: {type: string, enum: [read, write, admin]}}
        - {name: volume, in: query, required: true, schema: {type: string}}
        - {name: key, in: query, description: 'A key, or with "/" at its end everything below it; default: the whole volume', schema: {type: string}}
      responses: {'200': {description: The answer, content: {application/json: {schema: {$ref: '#/components/schemas/UserVerdict'}}}}, default: {$ref: '#/components/responses/Problem'}}
  /storage/notification-targets:
    get:
      operationId: listNotificationTargets
      tags: [changes]
      summary: 'List the receivers of S3''s notifications, without their secrets'
      responses:
        '200': {description: 'items, each with name, url and arn', content: {application/json: {schema: {type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/NotificationTarget'}}}}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/notification-targets/{name}':
    parameters: [{name: name, in: path, required: true, schema: {type: string}}]
    put:
      operationId: putNotificationTarget
      tags: [changes]
      summary: Create or replace a receiver that the notification configuration of any bucket may name
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NewNotificationTarget'}}}}
      responses:
        '200': {description: Replaced, content: {application/json: {schema: {$ref: '#/components/schemas/NotificationTarget'}}}}
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/NotificationTarget'}}}}
        default: {$ref: '#/components/responses/Problem'}
    delete: {operationId: deleteNotificationTarget, tags: [changes], summary: Delete a receiver, responses: {'204': {description: Deleted}, default: {$ref: '#/components/responses/Problem'}}}
  /storage/whoami:
    get:
      operationId: getCaller
      tags: [users]
      summary: Show who sends this request
      responses: {'200': {description: 'Name, rights and kind of credentials', content: {application/json: {schema: {$ref: '#/components/schemas/Caller'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/kv/{volume}':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    get:
      operationId: listKeys
      tags: [keys]
      summary: 'List keys with their values in byte order, as of one moment'
      parameters:
        - {$ref: '#/components/parameters/snapshot'}
        - {$ref: '#/components/parameters/at'}
        - {$ref: '#/components/parameters/asOf'}
        - {name: prefix, in: query, schema: {type: string}}
        - {name: startAfter, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: keysOnly, in: query, schema: {type: boolean}}
      responses: {'200': {description: 'A page: items, truncated, next', content: {application/json: {schema: {$ref: '#/components/schemas/KeyEntryPage'}}}}, default: {$ref: '#/components/responses/Problem'}}
    post:
      operationId: transact
      tags: [keys]
      summary: 'Compare, then write and read up to 128 keys atomically'
      parameters: [{name: op, in: query, required: true, schema: {type: string, enum: [txn]}}, {$ref: '#/components/parameters/idempotencyKey'}, {$ref: '#/components/parameters/session'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Transaction'}}}}
      responses:
        '200': {description: 'succeeded, version, and one result for each operation of the branch that ran (then or else)', content: {application/json: {schema: {$ref: '#/components/schemas/KeyTransactionOutcome'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/kv/{volume}/{path}':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/path'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    get:
      operationId: getKey
      tags: [keys]
      summary: 'Read a value as bytes, or with its version as JSON (Accept: application/json)'
      parameters: [{$ref: '#/components/parameters/snapshot'}, {$ref: '#/components/parameters/at'}, {$ref: '#/components/parameters/asOf'}]
      responses:
        '200': {description: The value; X-Moorage-Version names its version and ETag its content, content: {application/json: {schema: {$ref: '#/components/schemas/KeyValue'}}, application/octet-stream: {schema: {type: string, format: binary}}}}
        default: {$ref: '#/components/responses/Problem'}
    put:
      operationId: putKey
      tags: [keys]
      summary: Write a value of at most 1 MiB
      parameters:
        - {name: lease, in: query, description: Delete the key when this lease ends, schema: {type: string}}
        - {name: If-Match, in: header, description: 'A version, or *', schema: {type: string}}
        - {name: If-None-Match, in: header, description: '*', schema: {type: string}}
        - {$ref: '#/components/parameters/idempotencyKey'}
        - {$ref: '#/components/parameters/session'}
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/Written'}}}}
        '200': {description: Replaced; previous is the old value, content: {application/json: {schema: {$ref: '#/components/schemas/Written'}}}}
        default: {$ref: '#/components/responses/Problem'}
    post:
      operationId: changeKey
      tags: [keys]
      summary: 'Compare and swap a value, or increment a number'
      x-forms:
        - {op: cas, obeys: [body, Idempotency-Key, X-Moorage-Session]}
        - {op: increment, obeys: [by, Idempotency-Key, X-Moorage-Session]}
      parameters:
        - {name: op, in: query, required: true, schema: {type: string, enum: [cas, increment]}}
        - {name: by, in: query, description: 'For increment; default: 1', schema: {type: integer, format: int64}}
        - {$ref: '#/components/parameters/idempotencyKey'}
        - {$ref: '#/components/parameters/session'}
      requestBody: {description: For cas, content: {application/json: {schema: {$ref: '#/components/schemas/Operation'}}}}
      responses:
        '200': {description: 'cas: swapped, version and, if not swapped, current; increment: number, version', content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/KeyEntrySwapped'}, {$ref: '#/components/schemas/KeyEntryIncremented'}]}}}}
        default: {$ref: '#/components/responses/Problem'}
    delete:
      operationId: deleteKey
      tags: [keys]
      summary: Delete a key; succeeds also if there is none
      parameters: [{$ref: '#/components/parameters/ifMatch'}, {$ref: '#/components/parameters/ifNoneMatch'}, {$ref: '#/components/parameters/idempotencyKey'}, {$ref: '#/components/parameters/session'}]
      responses: {'200': {description: existed, content: {application/json: {schema: {$ref: '#/components/schemas/Written'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/leases/{volume}':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    post:
      operationId: grantLease
      tags: [keys]
      summary: Grant a lease
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/LeaseRequest'}}}}
      responses: {'201': {description: Granted, content: {application/json: {schema: {$ref: '#/components/schemas/Lease'}}}}, default: {$ref: '#/components/responses/Problem'}}
      parameters: [{$ref: '#/components/parameters/session'}]
  '/leases/{volume}/{lease}':
    parameters: [{$ref: '#/components/parameters/volume'}, {name: lease, in: path, required: true, schema: {type: string}}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    get: {operationId: getLease, tags: [keys], summary: Show a lease and its keys, responses: {'200': {description: The lease, content: {application/json: {schema: {$ref: '#/components/schemas/Lease'}}}}, default: {$ref: '#/components/responses/Problem'}}}
    post: {operationId: renewLease, tags: [keys], summary: Renew a lease, responses: {'200': {description: Its time to live starts again, content: {application/json: {schema: {$ref: '#/components/schemas/Lease'}}}}, default: {$ref: '#/components/responses/Problem'}}}
    delete:
      operationId: revokeLease
      tags: [keys]
      summary: Revoke a lease and delete its keys
      parameters: [{$ref: '#/components/parameters/session'}]
      responses: {'200': {description: 'existed, deleted', content: {application/json: {schema: {$ref: '#/components/schemas/LeaseRevoked'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/changes/{volume}':
    parameters: [{$ref: '#/components/parameters/volume'}]
    get:
      operationId: listChanges
      tags: [changes]
      summary: 'Get the changes of files and keys in order, as a page or as a stream of events (Accept: text/event-stream)'
      parameters:
        - {name: since, in: query, description: 'oldest, now, a version, or the id of a change; it may end in @EPOCH', schema: {type: string, default: now}}
        - {name: epoch, in: query, description: 'Of the page that the position is from; another volume of this name answers 410', schema: {type: string}}
        - {name: Last-Event-ID, in: header, description: Instead of since, schema: {type: string}}
        - {name: prefix, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 500}}
        - {name: keysOnly, in: query, schema: {type: boolean}}
        - {name: wait, in: query, description: 'How long to wait if there is no change: 0s to 60s', schema: {type: string, default: 0s}}
      responses:
        '200': {description: 'items, next (the since of the next page), more, horizon', content: {application/json: {schema: {$ref: '#/components/schemas/ChangeEventPage'}}, text/event-stream: {}}}
        '410': {description: 'Changes up to the version in horizon were compacted, or the position is of another volume'}
        default: {$ref: '#/components/responses/Problem'}
  '/changes/{volume}/cursors':
    parameters: [{$ref: '#/components/parameters/volume'}]
    get:
      operationId: listCursors
      tags: [changes]
      summary: List cursors
      responses:
        '200': {description: items, content: {application/json: {schema: {type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/Cursor'}}}}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/changes/{volume}/cursors/{name}':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/name'}]
    put:
      operationId: createCursor
      tags: [changes]
      summary: Create a cursor
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/CursorRequest'}}}}
      responses: {'201': {description: 'name, position, prefix', content: {application/json: {schema: {$ref: '#/components/schemas/Cursor'}}}}, default: {$ref: '#/components/responses/Problem'}}
    get: {operationId: getCursor, tags: [changes], summary: Show a cursor, responses: {'200': {description: 'name, position, prefix', content: {application/json: {schema: {$ref: '#/components/schemas/Cursor'}}}}, default: {$ref: '#/components/responses/Problem'}}}
    post:
      operationId: moveCursor
      tags: [changes]
      summary: Move a cursor behind the page that was processed
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/CursorMove'}}}}
      responses:
        '200': {description: 'name, position, prefix', content: {application/json: {schema: {$ref: '#/components/schemas/Cursor'}}}}
        '409': {description: Another reader moved it}
        default: {$ref: '#/components/responses/Problem'}
    delete: {operationId: deleteCursor, tags: [changes], summary: Delete a cursor, responses: {'204': {description: Deleted}, default: {$ref: '#/components/responses/Problem'}}}
  '/changes/{volume}/cursors/{name}/next':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/name'}]
    get:
      operationId: listChangesOfCursor
      tags: [changes]
      summary: Get the changes behind a cursor without moving it
      parameters: [{name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}, {name: keysOnly, in: query, schema: {type: boolean}}, {name: wait, in: query, schema: {type: string, default: 0s}}]
      responses: {'200': {description: 'items, next, more, horizon, position', content: {application/json: {schema: {$ref: '#/components/schemas/CursorPage'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/changes/{volume}/webhooks':
    parameters: [{$ref: '#/components/parameters/volume'}]
    get:
      operationId: listWebhooks
      tags: [changes]
      summary: List webhooks
      responses:
        '200': {description: items, content: {application/json: {schema: {type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/Webhook'}}}}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/changes/{volume}/webhooks/{name}':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/name'}]
    put:
      operationId: createWebhook
      tags: [changes]
      summary: 'Create a webhook, which delivers changes to a URL, signed, at least once and in order'
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/WebhookRequest'}}}}
      responses: {'201': {description: The webhook, content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}, default: {$ref: '#/components/responses/Problem'}}
    get:
      operationId: getWebhook
      tags: [changes]
      summary: Show a webhook and its progress
      responses:
        '200': {description: 'name, url, prefix, format, position, delivered, failures, lastError, lastDeliveredAt, missedUpTo', content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
        default: {$ref: '#/components/responses/Problem'}
    delete: {operationId: deleteWebhook, tags: [changes], summary: Delete a webhook, responses: {'204': {description: Deleted}, default: {$ref: '#/components/responses/Problem'}}}
  '/log/{volume}':
    parameters: [{$ref: '#/components/parameters/volume'}]
    get:
      operationId: getLogMembers
      tags: [log]
      summary: 'Show leader, term and members with their indexes'
      responses: {'200': {description: 'leader, leaderAddress, term, members', content: {application/json: {schema: {$ref: '#/components/schemas/LogMembers'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/log/{volume}/commands':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    get:
      operationId: listCommands
      tags: [log]
      summary: 'Read committed commands, as a page or as a stream of events (Accept: text/event-stream)'
      parameters:
        - {name: since, in: query, description: 'oldest, or the index before the first command', schema: {type: string, default: oldest}}
        - {name: Last-Event-ID, in: header, description: Instead of since, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
      responses:
        '200': {description: 'items, next, more, horizon', content: {application/json: {schema: {$ref: '#/components/schemas/LogItemPage'}}, text/event-stream: {}}}
        '410': {description: The log was compacted beyond this index}
        default: {$ref: '#/components/responses/Problem'}
    post:
      operationId: submitCommand
      tags: [log]
      summary: 'Submit a command, and wait until it is committed and applied'
      parameters: [{$ref: '#/components/parameters/idempotencyKey'}, {$ref: '#/components/parameters/session'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Operation'}}}}
      responses: {'200': {description: 'index, succeeded, result', content: {application/json: {schema: {$ref: '#/components/schemas/LogItemSubmitted'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/log/{volume}/commands/{index}':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/index'}, {$ref: '#/components/parameters/consistency'}, {$ref: '#/components/parameters/deadline'}]
    get:
      operationId: getCommand
      tags: [log]
      summary: Show the command that was committed at an index
      responses:
        '200': {description: 'index, term, time, command', content: {application/json: {schema: {$ref: '#/components/schemas/LogItem'}}}}
        '410': {description: The log was compacted beyond this index}
        default: {$ref: '#/components/responses/Problem'}
  '/log/{volume}/commands/{index}/commit':
    parameters: [{$ref: '#/components/parameters/volume'}, {$ref: '#/components/parameters/index'}, {$ref: '#/components/parameters/wait'}]
    get:
      operationId: awaitCommand
      tags: [log]
      summary: Wait until an index is committed
      responses: {'200': {description: 'committed: false if the wait ended before', content: {application/json: {schema: {$ref: '#/components/schemas/LogItemCommitment'}}}}, default: {$ref: '#/components/responses/Problem'}}
  /is_leader:
    get:
      operationId: isLeader
      tags: [log]
      summary: Tell whether commands can be committed now
      responses: {'200': {description: The answer, content: {application/json: {schema: {$ref: '#/components/schemas/RaftCommitLeadership'}}}}, default: {$ref: '#/components/responses/Problem'}}
  /submit:
    post:
      operationId: submit
      tags: [log]
      summary: 'Put, get, delete, or compare and swap a key of kv.default-volume, and wait until the command is committed'
      parameters: [{$ref: '#/components/parameters/idempotencyKey'}, {$ref: '#/components/parameters/session'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Submission'}}}}
      responses:
        '200': {description: The command is committed and applied; the state of its key before that, content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/RaftCommitGot'}, {$ref: '#/components/schemas/RaftCommitReplaced'}]}}}}
        default: {$ref: '#/components/responses/Problem'}
  /wait_commit:
    post:
      operationId: waitCommit
      tags: [log]
      summary: 'Wait until an index is committed, and get its command'
      x-changes-nothing: true
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/RaftCommitWait'}}}}
      responses:
        '200': {description: The commit, content: {application/json: {schema: {$ref: '#/components/schemas/Commit'}}}}
        '504': {description: Not committed within the timeout}
        default: {$ref: '#/components/responses/Problem'}
  /get_commit:
    get:
      operationId: getCommit
      tags: [log]
      summary: Get the command that was committed at an index
      parameters: [{name: index, in: query, required: true, schema: {type: integer, format: int64}}]
      responses:
        '200': {description: The commit, content: {application/json: {schema: {$ref: '#/components/schemas/Commit'}}}}
        '410': {description: The log was compacted beyond this index}
        default: {$ref: '#/components/responses/Problem'}
  /get_commits_since:
    get:
      operationId: getCommitsSince
      tags: [log]
      summary: Get up to 1000 commits after an index
      parameters: [{name: since_index, in: query, description: '0 or -1: from the oldest one in the log', schema: {type: integer, format: int64, default: 0}}]
      responses:
        '200': {description: Commits in order, content: {application/json: {schema: {$ref: '#/components/schemas/RaftCommitPage'}}}}
        '410': {description: The log was compacted beyond this index}
        default: {$ref: '#/components/responses/Problem'}
  /storage/nodes:
    get: {operationId: listNodes, tags: [cluster], summary: List storage nodes, responses: {'200': {description: Nodes, content: {application/json: {schema: {type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/Node'}}}}}}}}}
    post:
      operationId: scaleNodes
      tags: [cluster]
      summary: 'Add a storage node, or change the number of storage nodes'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewNodes'}}}}
      responses: {'202': {$ref: '#/components/responses/Scaling'}, '409': {description: Groups need more nodes}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/nodes/{node}':
    parameters: [{$ref: '#/components/parameters/node'}]
    get: {operationId: getNode, tags: [cluster], summary: Show a storage node, responses: {'200': {description: The node, content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}, default: {$ref: '#/components/responses/Problem'}}}
    patch:
      operationId: updateNode
      tags: [cluster]
      summary: Begin or end the maintenance of a storage node
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NodeChange'}}}}
      responses:
        '200': {description: The node, content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '202': {description: Draining has started, content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        default: {$ref: '#/components/responses/Problem'}
    put:
      operationId: replaceNode
      tags: [cluster]
      summary: 'Like PATCH, but without maintenance in the body it ends'
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NodeChange'}}}}
      responses:
        '200': {description: The node, content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '202': {description: Draining has started, content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        default: {$ref: '#/components/responses/Problem'}
    delete:
      operationId: removeNode
      tags: [cluster]
      summary: Drain and then remove the last storage node
      description: 'A StatefulSet removes only its last node. Drain the others, and nodes that groups need for their replicas, instead.'
      responses: {'202': {$ref: '#/components/responses/Scaling'}, '409': {description: 'Another node is the last one, or groups need this one'}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/nodes/{node}/cordon':
    parameters: [{$ref: '#/components/parameters/node'}]
    post:
      operationId: cordonNode
      tags: [cluster]
      summary: Cordon a storage node (it gets no new replicas)
      responses: {'200': {description: The node, content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}, default: {$ref: '#/components/responses/Problem'}}
  '/storage/nodes/{node}/uncordon':
    parameters: [{$ref: '#/components/parameters/node'}]
    post: {operationId: uncordonNode, tags: [cluster], summary: Uncordon a storage node, responses: {'200': {description: The node, content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}, default: {$ref: '#/components/responses/Problem'}}}
  '/storage/nodes/{node}/drain':
    parameters: [{$ref: '#/components/parameters/node'}]
    post:
      operationId: drainNode
      tags: [cluster]
      summary: Drain a storage node (move its leaderships and replicas to others)
      description: 'The `maintenance` of the node turns from `draining` to `drained`.'
      responses: {'202': {description: Draining has started, content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}, default: {$ref: '#/components/responses/Problem'}}
  /storage/groups:
    get:
      operationId: listGroups
      tags: [cluster]
      summary: 'List Raft groups and their replicas, as the storage nodes report them'
      responses: {'200': {description: Groups, content: {application/json: {schema: {type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/Group'}}}}}}}}
  '/storage/groups/{group}':
    parameters: [{$ref: '#/components/parameters/group'}]
    get: {operationId: getGroup, tags: [cluster], summary: Show a Raft group, responses: {'200': {description: The group, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}, default: {$ref: '#/components/responses/Problem'}}}
  '/storage/groups/{group}/members':
    parameters: [{$ref: '#/components/parameters/group'}, {$ref: '#/components/parameters/force'}, {$ref: '#/components/parameters/wait'}]
    post:
      operationId: addMember
      tags: [cluster]
      summary: Add a storage node to the members of a group
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/GroupMember'}}}}
      responses:
        '200': {description: The node is a member, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '202': {description: The node is still copying the group, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/groups/{group}/members/{node}':
    parameters: [{$ref: '#/components/parameters/group'}, {$ref: '#/components/parameters/node'}, {$ref: '#/components/parameters/force'}, {$ref: '#/components/parameters/wait'}]
    delete:
      operationId: removeMember
      tags: [cluster]
      summary: Remove a storage node from the members of a group
      responses:
        '200': {description: The node is not a member, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '202': {description: Removal has started, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/groups/{group}/leader':
    parameters: [{$ref: '#/components/parameters/group'}, {$ref: '#/components/parameters/wait'}]
    post:
      operationId: transferLeadership
      tags: [cluster]
      summary: Transfer leadership to a member
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/GroupMember'}}}}
      responses:
        '200': {description: The member leads, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '202': {description: The transfer has started, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        default: {$ref: '#/components/responses/Problem'}
  '/storage/groups/{group}/recovery':
    parameters: [{$ref: '#/components/parameters/group'}]
    post:
      operationId: recoverGroup
      tags: [cluster]
      summary: 'Recover a group that has lost its majority permanently, or show what that would lose'
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/GroupRecovery'}}}}
      responses:
        '200': {description: 'What is lost, and if the group was recovered, its new id', content: {application/json: {schema: {$ref: '#/components/schemas/GroupRecoveryPlan'}}}}
        default: {$ref: '#/components/responses/Problem'}
  /storage/jobs:
    get:
      operationId: listJobs
      tags: [cluster]
      summary: 'List the background jobs of the mover; failing ones first, then by priority'
      parameters:
        - {name: volume, in: query, description: Only the jobs of this volume, schema: {type: string}}
        - {name: kind, in: query, description: 'Only jobs of this kind, such as backup; the refusal of another value lists all kinds', schema: {type: string}}
        - {name: all, in: query, description: Also idle jobs, schema: {type: boolean, default: false}}
      responses: {'200': {description: Jobs, content: {application/json: {schema: {$ref: '#/components/schemas/Jobs'}}}}, '503': {description: The mover does not answer}, default: {$ref: '#/components/responses/Problem'}}
  /storage/tasks:
    get:
      operationId: listTasks
      tags: [cluster]
      summary: 'List the recurring tasks of the storage nodes, the mover, the operator, this API server and the mounts that have reported to it'
      responses: {'200': {description: Tasks by process, content: {application/json: {schema: {$ref: '#/components/schemas/Tasks'}}}}, default: {$ref: '#/components/responses/Problem'}}
  /storage/busiest:
    get:
      operationId: listBusiest
      tags: [cluster]
      summary: 'List the volumes, users and keys with the most traffic on this API server in the last 30 to 60 s'
      parameters: [{name: by, in: query, schema: {type: string, enum: [requests, bytes], default: requests}}, {name: limit, in: query, description: Items of each list, schema: {type: integer, minimum: 1, maximum: 100, default: 10}}]
      responses: {'200': {description: The busiest first, content: {application/json: {schema: {$ref: '#/components/schemas/Busiest'}}}}, default: {$ref: '#/components/responses/Problem'}}
  /storage/health:
    get:
      operationId: getHealth
      tags: [cluster]
      summary: 'Report the health of the cluster: volumes, replicas, lag, leaders, nodes, low disk space'
      parameters:
        - {name: resource, in: query, description: 'Only the findings of this resource, such as StorageUser/ann', schema: {type: string}}
      responses: {'200': {description: The report, content: {application/json: {schema: {$ref: '#/components/schemas/HealthReport'}}}}}
  /storage/health/live:
    get: {operationId: getLiveness, tags: [server], summary: Liveness probe, security: [], responses: {'200': {description: The process is alive, content: {application/json: {schema: {$ref: '#/components/schemas/HealthReportProbe'}}}}}}
  /storage/health/ready:
    get:
      operationId: getReadiness
      tags: [server]
      summary: Readiness probe
      security: []
      responses:
        '200': {description: A leader of the cluster answers this server, content: {application/json: {schema: {$ref: '#/components/schemas/HealthReportProbe'}}}}
        '503': {description: 'Not ready, with the reason', content: {application/json: {schema: {$ref: '#/components/schemas/HealthReportProbe'}}}}
  /storage/metrics:
    get: {operationId: getMetrics, tags: [server], summary: Get metrics for Prometheus, responses: {'200': {description: Text, content: {text/plain: {schema: {type: string}}}}}}
  /storage/config:
    get: {operationId: getConfig, tags: [server], summary: Show the effective configuration, responses: {'200': {description: Values, content: {application/json: {schema: {$ref: '#/components/schemas/ServerSettings'}}}}}}
    patch:
      operationId: updateConfig
      tags: [server]
      summary: Change settings that can change at run time
      description: 'These are `log.level` and `log.access`.'
      requestBody: {required: true, description: Values by the names of their settings, content: {application/json: {schema: {type: object, additionalProperties: true}}}}
      responses: {'200': {description: Values, content: {application/json: {schema: {$ref: '#/components/schemas/ServerSettings'}}}}, default: {$ref: '#/components/responses/Problem'}}
    put:
      operationId: replaceConfig
      tags: [server]
      summary: 'Like PATCH, but settings that the body lacks return to what the server was started with'
      requestBody: {required: true, description: Values by the names of their settings, content: {application/json: {schema: {type: object, additionalProperties: true}}}}
      responses: {'200': {description: Values, content: {application/json: {schema: {$ref: '#/components/schemas/ServerSettings'}}}}, default: {$ref: '#/components/responses/Problem'}}
components:
  securitySchemes:
    accessKey: {type: http, scheme: basic, description: Access key id as the user name and its secret as the password}
    token: {type: http, scheme: bearer, description: Token of a Kubernetes ServiceAccount or of the OpenID Connect issuer}
    signature: {type: apiKey, in: header, name: Authorization, description: AWS Signature Version 4 for the service s3}
  parameters:
    volume: {name: volume, in: path, required: true, schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'}}
    path: {name: path, in: path, required: true, description: 'Percent-encoded key, 1 to 1024 bytes of UTF-8; "/" may be encoded or not', schema: {type: string}}
    wait: {name: wait, in: query, description: 'How long to wait for the effect: 0s to 60s', schema: {type: string, default: 10s}}
    idempotencyKey: {name: Idempotency-Key, in: header, description: A repeated request with the same key and path takes effect once within ten minutes. It is refused if its content differs, schema: {type: string, pattern: '^[!-~]{1,255}$'}}
    snapshot: {name: snapshot, in: query, description: Read or copy from this snapshot, schema: {type: string}}
    at: {name: at, in: query, description: 'Read or copy from this moment of the history window: 2026-12-17T10:00Z, -15m, 2026-12-17 (UTC unless it has a zone)', schema: {type: string}}
    asOf: {name: asOf, in: query, description: Read or copy from the state of this version; a snapshot or the history window must retain it, schema: {type: string}}
    index: {name: index, in: path, required: true, schema: {type: integer, format: int64}}
    name: {name: name, in: path, required: true, schema: {type: string, pattern: '^[a-z0-9]([-a-z0-9.]{0,61}[a-z0-9])?$'}}
    node: {name: node, in: path, required: true, description: The name or the id of the storage node, schema: {type: string}}
    group: {name: group, in: path, required: true, schema: {type: string, format: uuid}}
    force: {name: force, in: query, description: 'Also if the operator may revert the change, or members are not complete; never without a majority that is up to date', schema: {type: boolean, default: false}}
    consistency: {name: X-Consistency, in: header, description: 'What reads may show; default: the setting of the volume, and strong for keys', schema: {type: string, enum: [strong, quorum, eventual]}}
    deadline: {name: X-Deadline-Ms, in: header, description: 'How long the API server retries; default: 15000', schema: {type: integer, minimum: 1, maximum: 60000}}
    ifMatch: {name: If-Match, in: header, description: 'ETags, versions in quotes, or *', schema: {type: string}}
    ifNoneMatch: {name: If-None-Match, in: header, description: 'ETags, or *. A write also takes versions in quotes', schema: {type: string}}
    ifModifiedSince: {name: If-Modified-Since, in: header, schema: {type: string}}
    ifUnmodifiedSince: {name: If-Unmodified-Since, in: header, schema: {type: string}}
    contentDigest: {name: Content-Digest, in: header, description: 'sha-256=:BASE64: or sha-512=:BASE64:', schema: {type: string}}
    reprDigest: {name: Repr-Digest, in: header, description: The same as Content-Digest, schema: {type: string}}
    wantContentDigest: {name: Want-Content-Digest, in: header, description: Asks for a digest of the returned bytes, schema: {type: string}}
    wantReprDigest: {name: Want-Repr-Digest, in: header, description: Asks for a digest of the whole file, schema: {type: string}}
    posix: {name: X-Moorage-Posix, in: header, description: An Ownership as percent-encoded JSON, schema: {type: string}}
    prefix: {name: prefix, in: query, description: 'List the keys that begin with this text, in place of those below the path', schema: {type: string}}
    delimiter: {name: delimiter, in: query, schema: {type: string, default: /}}
    recursiveList: {name: recursive, in: query, description: Also list the entries of subdirectories, schema: {type: boolean}}
    contents: {name: contents, in: query, description: Add the contents of small files to a recursive list, schema: {type: boolean}}
    widen: {name: force, in: query, description: 'Make the change even if a suspension or a Deny then stops binding a subject of the user', schema: {type: boolean}}
    omitDenied: {name: omitDenied, in: query, description: 'Leave out the names that a policy denies, instead of refusing the list of one directory. Do not copy or delete by such a list', schema: {type: boolean}}
    startAfter: {name: startAfter, in: query, description: The next of the previous page, schema: {type: string}}
    listLimit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}}
    recursiveDeletion: {name: recursive, in: query, description: 'once is true, and demands X-Moorage-Session', schema: {type: string, enum: ['true', 'false', once]}}
    ignoreMissing: {name: ignoreMissing, in: query, description: Succeed also if the path does not exist, schema: {type: boolean}}
    deletionCursor:
      name: X-Moorage-Cursor
      in: header
      description: With `start`, a recursive deletion ends after 5,000 entries. If more remain, the answer has this header with the value for the next request
      schema: {type: string}
    session:
      name: X-Moorage-Session
      in: header
      description: 'ID NUMBER DOUBT: the write of this number in a session takes effect once. DOUBT is 1 if an earlier attempt may have taken effect, else 0'
      schema: {type: string, pattern: '^[!-~]{1,64} [1-9][0-9]{0,17} [01]$'}
  responses:
    Problem: {description: A problem document, content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}}
    Accepted: {description: Accepted; the Link with the relation monitor shows the progress, headers: {Link: {schema: {type: string}}}, content: {application/json: {schema: {$ref: '#/components/schemas/Volume'}}}}
    Scaling:
      description: 'The storage node that comes or goes last. Its Location shows the progress, and answers 404 once the node is removed'
      headers: {Location: {schema: {type: string}}}
      content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}
    Listing: {description: A page, content: {application/json: {schema: {$ref: '#/components/schemas/Listing'}}}}
  schemas:
    Submission:
      x-record: RaftCommit.Submission
      type: object
      required: [kind, key]
      additionalProperties: false
      properties:
        kind: {type: string, enum: [put, get, cas, delete]}
        key: {type: string}
        value: {type: string, description: For put and cas}
        compare_value: {type: [string, 'null'], description: 'For cas: the expected value; null: the key must be absent'}
    Commit: {x-record: RaftCommit, type: object, properties: {index: {type: integer, format: int64}, term: {type: integer, format: int64}, command: {type: object, description: 'As submitted: kind, key, value, compare_value'}}}
    GroupMember: {x-record: GroupInfo.NodeChoice, type: object, required: [node], properties: {node: {type: string, description: 'Name of a storage node, or its id (name.incarnation)'}}}
    GroupRecovery:
      x-record: GroupInfo.Recovery
      type: object
      required: [lost]
      properties: {lost: {type: array, description: Names or ids of all members that are lost permanently, items: {type: string}}, acceptDataLoss: {type: boolean, default: false, description: 'false: only show the plan'}}
    NewUser:
      x-record: UserInfo.Request
      type: object
      required: [name]
      properties:
        name: {type: string}
        clusterRole: {$ref: '#/components/schemas/ClusterRole'}
        grants: {type: array, description: 'Default: none', items: {$ref: '#/components/schemas/Grant'}}
        rateLimits: {$ref: '#/components/schemas/RateLimits'}
        accessKeyId: {type: string, description: 'With secretAccessKey: a key from another store. Default: a random one'}
        secretAccessKey: {type: string}
        policy: {type: string, description: 'A policy in JSON, without Principal. The user may do only what it allows, and needs no grant'}
        permissionsBoundary: {type: string, description: 'A second policy, which must allow each request too'}
        expirationTime: {type: string, description: Time in RFC 3339 from which the user counts as suspended}
    Grant:
      x-record: UserInfo.Grant
      type: object
      required: [volume, access]
      properties:
        volume: {type: string, description: 'Name of a volume, or * for all'}
        prefix: {type: string, description: 'Only this key and what is below it; with * at its end, all keys that start so'}
        access: {type: string, enum: [ReadOnly, ReadWrite, Admin, Owner]}
    Subject: {x-record: UserInfo.Subject, type: object, required: [kind, name], properties: {kind: {type: string, enum: [User, Group, ServiceAccount]}, name: {type: string, description: 'Of a ServiceAccount: NAMESPACE/NAME'}}}
    User:
      x-record: UserInfo
      type: object
      properties:
        name: {type: string}
        accessKeyId: {type: string}
        suspended: {type: boolean}
        clusterRole: {$ref: '#/components/schemas/ClusterRole'}
        grants: {type: array, items: {$ref: '#/components/schemas/Grant'}}
        subjects: {type: array, items: {$ref: '#/components/schemas/Subject'}}
        rateLimits: {$ref: '#/components/schemas/RateLimits'}
        createdAt: {type: string, format: date-time}
        secretAccessKey: {type: string}
        policy: {type: string, description: 'A policy in JSON, without Principal. The user may do only what it allows, and needs no grant'}
        permissionsBoundary: {type: string, description: 'A second policy, which must allow each request too'}
        expirationTime: {type: string, format: date-time, description: From this time on the user counts as suspended}
    ClusterRole: {type: string, enum: [None, Metrics, Viewer, Operator, Admin], description: A new user has None by default}
    Caller:
      x-record: UserInfo.Sender
      type: object
      properties:
        name: {type: string}
        accounts: {type: array, description: Users whose rights the caller has, items: {type: string}}
        accountsWithPolicies: {type: array, description: The accounts that have a policy or a permissions boundary, items: {type: string}}
        clusterRole: {$ref: '#/components/schemas/ClusterRole'}
        grants: {type: array, items: {$ref: '#/components/schemas/Grant'}}
        rateLimits: {$ref: '#/components/schemas/RateLimits'}
        credential: {type: string}
    NewVolume:
      x-record: NewVolume
      type: object
      required: [name]
      additionalProperties: false
      properties:
        name: {type: string}
        replicas: {type: integer, format: int64, description: Odd; the default is that of the cluster's groups or of the cloned volume}
        cloneFrom:
          type: object
          description: 'The state with which the volume begins; without snapshot and at, the present one. Needs the rights to read the whole source and to take snapshots of it'
          required: [volume]
          additionalProperties: false
          properties: {volume: {type: string}, snapshot: {type: string}, at: {type: string, description: 'A moment of the history window, such as 2026-12-17T10:00Z or -15m'}}
        quota: {$ref: '#/components/schemas/Quota'}
        consistency: {type: string, enum: [strong, quorum, eventual]}
        labels: {type: object, additionalProperties: {type: string}}
        changes: {$ref: '#/components/schemas/ChangeRetention'}
        historyWindowSeconds: {type: integer, minimum: 0, maximum: 31536000, description: How long every earlier state stays readable}
        compression: {type: string, enum: [none, lz4, zstd], description: 'If omitted, lz4 for a new volume, else unchanged'}
        deduplication: {type: boolean}
        erasureCoding: {type: string, description: 'auto, off, or k+m such as 4+2. Refused if the cluster has too few nodes. If omitted, off for a new volume, else unchanged'}
        encryption: {$ref: '#/components/schemas/KeyChoice'}
        rateLimits: {$ref: '#/components/schemas/RateLimits'}
        mountable: {type: boolean, description: The keys form a tree that can be mounted. Cannot be turned off}
    VolumeChange:
      x-record: VolumeChanges
      type: object
      additionalProperties: false
      properties:
        quota: {$ref: '#/components/schemas/Quota'}
        consistency: {type: string, enum: [strong, quorum, eventual]}
        labels: {type: object, description: 'metadata.labels of the Volume resource. Replace the labels without a prefix. Those with one, such as app.kubernetes.io/instance, stay unless they are named', additionalProperties: {type: string}}
        changes: {$ref: '#/components/schemas/ChangeRetention'}
        historyWindowSeconds: {type: integer, minimum: 0, maximum: 31536000, description: How long every earlier state stays readable. PUT without it keeps the window}
        compression: {type: string, enum: [none, lz4, zstd], description: 'If omitted, lz4 for a new volume, else unchanged'}
        deduplication: {type: boolean}
        erasureCoding: {type: string, description: 'auto, off, or k+m such as 4+2. Refused if the cluster has too few nodes. If omitted, off for a new volume, else unchanged'}
        encryption: {$ref: '#/components/schemas/KeyChoice'}
        rateLimits: {$ref: '#/components/schemas/RateLimits'}
        mountable: {type: boolean, description: The keys form a tree that can be mounted. Cannot be turned off}
    NewSnapshot: {x-record: SnapshotInfo.Request, type: object, additionalProperties: false, properties: {name: {type: string, pattern: '^[a-z0-9]([-a-z0-9.]{0,61}[a-z0-9])?$', description: 'Default: the time in UTC'}}}
    ExclusiveMount:
      x-record: ExclusiveMountInfo
      type: object
      properties:
        lease: {type: string}
        directory: {type: string, description: Ends with "/"; empty for the whole volume}
        holder: {type: string, description: 'The name that the mount gave itself, and its user'}
        since: {type: string, format: date-time}
        remainingMs: {type: integer, format: int64, description: Until the lease runs out unless the mount renews it}
    Snapshot:
      x-record: SnapshotInfo
      type: object
      properties:
        name: {type: string}
        volume: {type: string}
        version: {type: string}
        createdAt: {type: string, format: date-time}
        entries: {type: integer, format: int64}
        bytes: {type: integer, format: int64}
        hasResource: {type: boolean, description: Whether it belongs to a Snapshot resource}
        exclusiveBytes: {type: integer, format: int64, description: Only when one snapshot is shown. Space on each replica that deleting it would free}
        exclusiveBytesComplete: {type: boolean, description: 'If false, the history was too long to read, and exclusiveBytes is a lower bound'}
    Difference:
      x-record: StateDifference.Item
      type: object
      properties:
        key: {type: string}
        change: {type: string, enum: [added, changed, removed]}
        from: {type: object, properties: {size: {type: integer, format: int64}, version: {type: string}}}
        to: {type: object, properties: {size: {type: integer, format: int64}, version: {type: string}}}
        contentId: {type: string, description: A removed and an added file with the same id are a rename}
    Restore:
      x-record: StateRestore
      type: object
      required: [from]
      additionalProperties: false
      properties:
        from: {type: string, description: Name of a snapshot or a time}
        path: {type: string, description: 'A file, or a directory with "/" at its end; default: the whole volume'}
        undoSnapshot: {type: string, description: 'Name for the snapshot of the present state; default: before-restore-TIME'}
        allowMissing: {type: boolean, description: 'Remove the path if the state lacks it; default: answer 404'}
    NewNodes: {x-record: NodeStatus.Scaling, type: object, additionalProperties: false, properties: {count: {type: integer, format: int64, minimum: 1, description: 'Number of storage nodes; default: one more than now'}}}
    NodeChange: {x-record: NodeStatus.Changes, type: object, additionalProperties: false, properties: {maintenance: {type: string, enum: [none, cordoned, drained], description: 'PUT without it: none'}}}
    ChangeRetention:
      x-record: VolumeChanges.NewRetention
      type: object
      description: How much of the change feed is retained
      properties:
        maxCount: {type: integer, minimum: 0, maximum: 100000000, default: 100000, description: '0: no changes'}
        maxValueBytes: {type: integer, format: int64, minimum: 1024, default: 67108864, description: Of values that have been overwritten or deleted since}
    RateLimits:
      x-record: RequestRates.Changes
      type: object
      description: 'Each API server allows the whole rate. 0: no limit'
      additionalProperties: false
      properties:
        requestsPerSecond: {type: integer, format: int64, minimum: 0, maximum: 1000000000}
        bytesPerSecond: {type: [integer, string], description: Uploads and downloads together; 0 or at least 1024. Requests may have a size such as 50MiB}
    Busiest:
      x-record: BusiestNames
      type: object
      properties:
        volumes: {type: array, items: {$ref: '#/components/schemas/Traffic'}}
        users: {type: array, items: {$ref: '#/components/schemas/Traffic'}}
        keys: {type: array, description: Only keys that the caller may list and read, items: {type: object, properties: {volume: {type: string}, key: {type: string}, requestsPerSecond: {type: number}, bytesPerSecond: {type: integer, format: int64}}}}
    Traffic: {x-record: BusiestNames.Named, type: object, properties: {name: {type: string, description: Of a volume or a user}, requestsPerSecond: {type: number}, bytesPerSecond: {type: integer, format: int64}}}
    Quota:
      x-record: VolumeChanges.NewQuota
      type: object
      properties:
        bytes: {type: integer, format: int64, minimum: 0, description: 'spec.size of the Volume resource. At least 1 MiB. It can grow or be removed (0), but not shrink'}
        entries: {type: integer, format: int64, minimum: 0, description: spec.maxEntries of the Volume resource}
    Volume:
      x-record: VolumeInfo
      type: object
      properties:
        name: {type: string}
        id: {type: string}
        group: {type: [string, 'null'], format: uuid, description: null until the volume has been created}
        replicas: {type: integer, format: int64}
        consistency: {type: string, enum: [strong, quorum, eventual]}
        versioning: {type: string, enum: [disabled, enabled, suspended], description: Of S3; spec.versioning of the Volume resource}
        quota: {$ref: '#/components/schemas/Quota'}
        rateLimits: {$ref: '#/components/schemas/RateLimits'}
        compression: {type: string, enum: [none, lz4, zstd]}
        deduplication: {type: boolean}
        erasureCoding: {type: string, description: 'auto, off, or k+m'}
        redundancy:
          type: object
          properties:
            code: {type: [string, 'null'], description: The erasure code in effect}
            codedBytes: {type: integer, format: int64, description: The part of usage.storedBytes that is stored as shards}
            savedBytes: {type: integer, format: int64, description: Disk space that copies would take in addition}
            bytes: {$ref: '#/components/schemas/Losses'}
            names: {$ref: '#/components/schemas/Losses'}
        mountable: {type: boolean}
        tree: {type: object, description: Only if mountable, properties: {ready: {type: boolean, description: Whether mounts are served}, misfits: {type: integer, format: int64, description: Keys that did not fit into the tree when it was built}}}
        changes: {$ref: '#/components/schemas/ChangeRetention'}
        historyWindowSeconds: {type: integer, format: int64}
        historySince: {type: [string, 'null'], format: date-time, description: The oldest moment that can be read}
        labels: {type: object, additionalProperties: {type: string}}
        encryption: {type: object, description: Absent if the volume is not encrypted, properties: {keySecret: {type: [string, 'null']}, keyGeneration: {type: integer, format: int64}, ready: {type: boolean}, reason: {type: string}, message: {type: string}}}
        createdAt: {type: [string, 'null'], format: date-time}
        version: {type: string}
        usage: {type: object, properties: {entries: {type: integer, format: int64}, bytes: {type: integer, format: int64}, storedBytes: {type: integer, format: int64}, coldBytes: {type: integer, format: int64, description: In cold stores; not part of storedBytes}, borrowedBytes: {type: integer, format: int64, description: Stored by the source of a clone; not part of storedBytes or of the exclusiveBytes of a snapshot}, extents: {type: integer, format: int64}, outdatedExtents: {type: integer, format: int64}, historyEntries: {type: integer, format: int64}, keptVersions: {type: integer, format: int64}, keptBytes: {type: integer, format: int64, description: In noncurrent versions; counts for the quota}}}
        status:
          type: object
          properties: {phase: {type: string, enum: [Ready, Degraded, Unavailable, Pending, Deleting, Deleted], description: 'Degraded: works with fewer copies or less space than specified. Deleting: a finalizer of another tool delays it'}, reason: {type: string}, mayHaveUnreadableFiles: {type: boolean}, findings: {type: array, description: Only in the answer to a GET of one volume, items: {$ref: '#/components/schemas/Finding'}}, leftOut: {type: array, description: 'Only in the answer to a POST that brings a deleted volume back: the former settings that it does not get, in words for people', items: {type: string}}, replicas: {type: array, items: {type: object, properties: {node: {type: string}, nodeId: {type: string}, role: {type: string}, lag: {type: integer, format: int64}, missingExtents: {type: integer, format: int64}, state: {type: string}}}}}
        publicAccess: {type: string, description: 'Only in answers to GET: what opens the volume to everybody; empty if nothing does'}
        rules: {type: object, description: 'Only in the answer to a GET of one volume: its S3 settings in words for people. A field is null if S3 would not show that setting to the caller', properties: {objectLock: {type: [string, 'null']}, defaultEncryption: {type: [string, 'null']}, lifecycle: {type: [array, 'null'], items: {type: string}}}}
    KeyChoice:
      x-record: VolumeChanges.KeyChoice
      type: object
      description: >-
        The keys of an encrypted volume. Omitted fields stay as they are. A PATCH with them encrypts an existing volume. The status
        is 202 until all data has the key, and encryption.ready of the volume turns true
      additionalProperties: false
      properties: {keySecret: {type: string, description: Secret whose entry masterKey is the wrapping key. Another Secret replaces that key. Needs the cluster role Admin}, keyGeneration: {type: integer, format: int64, minimum: 1, description: A higher number replaces the data key}}
    Entry:
      x-record: FileInfo
      type: object
      properties:
        key: {type: string}
        kind: {type: string, enum: [file, directory]}
        size: {type: integer, format: int64}
        version: {type: string}
        etag: {type: string}
        contentType: {type: string}
        createdAt: {type: string, format: date-time}
        modifiedAt: {type: string, format: date-time}
        metadata: {type: object, additionalProperties: {type: string}}
        digests: {type: object, additionalProperties: {type: string}}
        posix:
          type: object
          description: 'In a mountable volume: type, mode, modeInherited, mtime, and the fields of Ownership'
          properties: {type: {type: string}, mode: {type: string}, modeInherited: {type: boolean}, uid: {type: integer, format: int64}, gid: {type: integer, format: int64}, mtime: {type: string, format: date-time}, attributes: {type: object, additionalProperties: {type: string}}}
        content: {type: string, description: In base64; only in lists with contents=true}
        s3: {$ref: '#/components/schemas/S3Fields'}
    S3Fields:
      x-record: S3Fields
      type: object
      description: The headers, tags and encryption that S3 stores with an object
      properties:
        headers: {type: object, description: 'cache-control, content-disposition, content-encoding, content-language, expires and x-amz-website-redirect-location. A write may add a content-type that is not ASCII', additionalProperties: {type: string}}
        latin1: {type: array, description: The headers that S3 returns in Latin-1 instead of UTF-8, items: {type: string}}
        tags: {type: object, additionalProperties: {type: string}}
        incomplete: {type: boolean, description: 'Only in answers: the object has headers or tags that the caller may not read'}
        encrypted: {type: boolean, description: 'S3 or the volume encrypts the object. A write with it gets the default encryption of its volume, or else SSE-KMS with kmsKeyId, or else SSE-S3'}
        kmsKeyId: {type: string, description: The key of an object with SSE-KMS}
    Ownership:
      x-record: PosixOwner
      type: object
      description: Only for mountable volumes
      additionalProperties: false
      required: [uid, gid]
      properties:
        uid: {type: integer, format: int64, minimum: 0, maximum: 4294967294}
        gid: {type: integer, format: int64, minimum: 0, maximum: 4294967294}
        attributes: {type: object, description: 'Values in base64, by names that begin with "user."; 16 KiB in all', additionalProperties: {type: string}}
    BatchFile:
      x-record: FileBatch.Item
      type: object
      additionalProperties: false
      required: [key]
      properties:
        key: {type: string, description: Unique in the batch. Ends with "/" for a directory}
        content: {type: string, description: 'At most 64 KiB, in base64; default: empty'}
        contentType: {type: string}
        sha256: {type: string, description: 'Of the content, in base64; verified and stored'}
        metadata: {type: object, additionalProperties: {type: string}}
        posix: {$ref: '#/components/schemas/Ownership'}
    Listing:
      x-record: FileListing
      type: object
      properties:
        prefix: {type: string}
        delimiter: {type: string}
        items: {type: array, items: {$ref: '#/components/schemas/Entry'}}
        commonPrefixes: {type: array, items: {type: string}}
        truncated: {type: boolean}
        next: {type: string}
        omitted: {type: boolean, description: Whether names were left out; only with omitDenied=true}
    KeyValue:
      x-record: KeyEntry
      type: object
      properties:
        key: {type: string}
        version: {type: string}
        size: {type: integer, format: int64}
        lease: {type: string}
        contentType: {type: string}
        encrypted: {type: boolean}
        valueOmitted: {type: boolean, description: 'The entry is a large file, or the answer has 4 MiB already'}
        value: {type: string, description: The value if it is UTF-8 text}
        valueBase64: {type: string, description: The value if it is not UTF-8 text}
    Written: {x-record: KeyEntry.Written, type: object, properties: {key: {type: string}, version: {type: string}, existed: {type: boolean}, previous: {$ref: '#/components/schemas/KeyValue'}}}
    Lease: {x-record: LeaseInfo, type: object, properties: {lease: {type: string}, ttlMs: {type: integer, format: int64}, remainingMs: {type: integer, format: int64}, keyCount: {type: integer, format: int64}, keys: {type: array, items: {type: string}}, epoch: {type: string}}}
    Operation:
      x-record: KeyOperation
      type: object
      description: Values are text or base64; versions and leases are strings or numbers
      additionalProperties: false
      properties:
        kind: {type: string, enum: [put, get, delete, increment, range, cas], description: cas only at /log}
        key: {type: string}
        value: {type: string}
        valueBase64: {type: string}
        contentType: {type: string}
        lease: {type: string}
        by: {type: integer, format: int64, description: 'For increment; default: 1'}
        prefix: {type: string}
        startAfter: {type: string}
        limit: {type: integer, format: int64, description: 'For range; default: 100'}
        keysOnly: {type: boolean}
        expectedValue: {type: string, description: For cas; give one of the four}
        expectedValueBase64: {type: string}
        expectedVersion: {type: string}
        expectedAbsent: {type: boolean}
    Transaction:
      x-record: KeyTransaction
      type: object
      additionalProperties: false
      properties:
        compare: {type: array, maxItems: 128, items: {$ref: '#/components/schemas/Comparison'}}
        then: {type: array, maxItems: 128, items: {$ref: '#/components/schemas/Operation'}}
        else: {type: array, maxItems: 128, items: {$ref: '#/components/schemas/Operation'}}
    Tasks:
      x-record: ProcessTasks.Listing
      type: object
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/ProcessTasks'}}
    ProcessTasks:
      x-record: ProcessTasks
      type: object
      properties:
        process: {type: string, description: 'As the findings name it, such as StorageNode/main-0'}
        problem: {type: [string, 'null'], description: Why the tasks are not known}
        tasks: {type: array, items: {$ref: '#/components/schemas/Task'}}
    Task:
      x-record: ProcessTasks.Task
      type: object
      properties:
        name: {type: string}
        lastSuccessAt: {type: [string, 'null'], format: date-time}
        lastErrorAt: {type: [string, 'null'], format: date-time}
        lastError: {type: [string, 'null'], description: It stays after later successes}
        problem: {type: [string, 'null'], description: Why the task counts as stopped}
    Jobs:
      x-record: JobInfo.Listing
      type: object
      properties:
        budgetBytesPerSecond: {type: integer, format: int64, description: 'For all jobs together; 0: no data is relocated, and other jobs are not paced'}
        total: {type: integer, format: int64, description: 'Jobs that match, also those beyond the limit of items'}
        items: {type: array, maxItems: 1000, items: {$ref: '#/components/schemas/Job'}}
    Job:
      x-record: JobInfo
      type: object
      properties:
        id: {type: string}
        kind: {type: string}
        volume: {type: [string, 'null']}
        owner: {type: [object, 'null'], description: The resource that asks for the job, properties: {kind: {type: string}, name: {type: string}}}
        state: {type: string, enum: [queued, running, waiting, idle, retrying, done, failed]}
        what: {type: string}
        why: {type: string}
        waitsFor: {type: [string, 'null']}
        doneBytes: {type: integer, format: int64}
        leftBytes: {type: [integer, 'null'], format: int64, description: May be an estimate}
        bytesPerSecond: {type: integer, format: int64, description: Taken from the budget in the last 20 s}
        secondsLeft: {type: [integer, 'null'], format: int64}
        startedAt: {type: [string, 'null'], format: date-time}
        lastError: {type: [string, 'null']}
        failures: {type: integer, format: int64, description: Failed steps since the job last advanced}
        failingSince: {type: [string, 'null'], format: date-time}
    Problem:
      x-record: ProblemDocument
      type: object
      properties:
        type: {type: string}
        title: {type: string}
        status: {type: integer, format: int64}
        detail: {type: string}
        instance: {type: string}
        requestId: {type: string}
        currentVersion: {type: string}
        horizon: {type: string}
        mayHaveTakenEffect: {type: boolean}
        reason: {type: string, description: 'A finer code for some errors: no-route, verifying or volume-busy'}
    Node:
      x-record: NodeStatus
      type: object
      properties:
        name: {type: string}
        id: {type: string}
        incarnation: {type: string}
        address: {type: string}
        raftAddress: {type: string}
        version: {type: string}
        state: {type: string}
        cordoned: {type: boolean}
        maintenance: {type: string}
        zone: {type: string}
        capacityBytes: {type: integer, format: int64}
        freeBytes: {type: integer, format: int64}
        diskId: {type: string}
        startedAt: {type: [string, 'null'], format: date-time}
        verifiedAt: {type: [string, 'null'], format: date-time, description: All data of the node has been written or verified since then}
        clockAheadMs: {type: integer, format: int64, description: "How far its clock is ahead of the API server's, or behind it; 0 unless that is more than a minute"}
        reclaimableBytes: {type: integer, format: int64, description: Deleted and moved data that the node is about to free; not included in freeBytes}
        error: {type: string}
        replicas:
          type: array
          items:
            type: object
            properties:
              group: {type: string}
              role: {type: string}
              term: {type: integer, format: int64}
              leader: {type: string}
              state: {type: string}
              reason: {type: string}
              members: {type: array, items: {type: string}}
              commitIndex: {type: integer, format: int64}
              appliedIndex: {type: integer, format: int64}
              snapshotIndex: {type: integer, format: int64}
              lastLogIndex: {type: integer, format: int64}
              lag: {type: integer, format: int64}
              missingExtents: {type: integer, format: int64}
              volumes: {type: integer, format: int64}
              entries: {type: integer, format: int64}
              storedBytes: {type: integer, format: int64}
              system: {type: boolean}
    Group:
      x-record: GroupInfo
      type: object
      properties:
        id: {type: string}
        leader: {type: [string, 'null']}
        term: {type: integer, format: int64}
        majority: {type: boolean}
        volumes: {type: integer, format: int64}
        entries: {type: integer, format: int64}
        storedBytes: {type: integer, format: int64}
        system: {type: boolean}
        formerIds: {type: array, items: {type: string}}
        members: {type: array, items: {type: object, properties: {id: {type: string}, node: {type: string}, member: {type: boolean}, state: {type: string}, role: {type: string}, lastLogIndex: {type: [integer, 'null'], format: int64}, appliedIndex: {type: [integer, 'null'], format: int64}, missingExtents: {type: [integer, 'null'], format: int64}, reason: {type: string}}}}
    Change:
      x-record: ChangeEvent
      type: object
      properties:
        id: {type: string}
        version: {type: string}
        kind: {type: string}
        key: {type: string}
        otherKey: {type: string}
        entry: {type: string}
        size: {type: integer, format: int64}
        deleteMarker: {type: boolean}
        previousVersion: {type: string}
        lease: {type: string}
        time: {type: string, format: date-time}
        value: {type: string}
        valueBase64: {type: string}
    Cursor: {x-record: CursorInfo, type: object, properties: {name: {type: string}, position: {type: [string, 'null']}, prefix: {type: string}}}
    Webhook:
      x-record: WebhookInfo
      type: object
      properties:
        name: {type: string}
        url: {type: string, description: 'Only its scheme, host and port, unless the sender may delete the webhook'}
        prefix: {type: string}
        format: {type: string}
        owners: {type: array, items: {type: string}}
        position: {type: [string, 'null']}
        delivered: {type: integer, format: int64}
        failures: {type: integer, format: int64}
        lastError: {type: string}
        lastDeliveredAt: {type: [string, 'null']}
        missedUpTo: {type: [string, 'null']}
    LogCommand:
      x-record: LogItem.Command
      type: object
      properties:
        kind: {type: string}
        key: {type: string}
        value: {type: string}
        valueBase64: {type: string}
        lease: {type: string}
        by: {type: integer, format: int64}
        prefix: {type: string}
        startAfter: {type: string}
        limit: {type: integer, format: int64}
        extents: {type: integer, format: int64}
        to: {type: string}
        expectedValue: {type: string}
        expectedValueBase64: {type: string}
        expectedVersion: {type: string}
        expectedAbsent: {type: boolean}
        compare: {type: array, items: {$ref: '#/components/schemas/Comparison'}}
        then: {type: array, items: {$ref: '#/components/schemas/LogCommand'}}
        else: {type: array, items: {$ref: '#/components/schemas/LogCommand'}}
    OperationResult:
      x-record: KeyTransaction.Result
      type: object
      properties:
        key: {type: string}
        number: {type: integer, format: int64}
        version: {type: string}
        existed: {type: boolean}
        previous: {$ref: '#/components/schemas/KeyValue'}
        size: {type: integer, format: int64}
        lease: {type: string}
        contentType: {type: string}
        encrypted: {type: boolean}
        valueOmitted: {type: boolean}
        value: {type: string}
        valueBase64: {type: string}
        items: {type: array, items: {$ref: '#/components/schemas/KeyValue'}}
        truncated: {type: boolean}
    TrafficRate: {x-record: TrafficReport.Rate, type: object, properties: {name: {type: string}, requestsPerSecond: {type: number}, bytesPerSecond: {type: number}}}
    NotificationTarget: {x-record: WebhookInfo.Receiver, type: object, properties: {name: {type: string}, url: {type: string}, arn: {type: string}}}
    NewNotificationTarget: {x-record: WebhookInfo.NewReceiver, type: object, required: [url, secret], additionalProperties: false, properties: {url: {type: string}, secret: {type: string, minLength: 16}}}
    Comparison:
      x-record: KeyComparison
      type: object
      required: [key]
      description: 'Has exactly one of value, version, exists, size and lease'
      properties:
        key: {type: string}
        relation: {type: string, enum: [equal, notEqual, less, greater], default: equal}
        value: {type: string}
        valueBase64: {type: string}
        version: {type: string}
        exists: {type: boolean}
        size: {type: integer, format: int64}
        lease: {type: string}
    LogItem: {x-record: LogItem, type: object, properties: {index: {type: integer, format: int64}, term: {type: integer, format: int64}, time: {type: string, format: date-time}, command: {$ref: '#/components/schemas/LogCommand'}}}
    Losses: {x-record: VolumeInfo.Losses, type: object, description: The losses that a volume survives, properties: {disks: {type: integer, format: int64}, machines: {type: integer, format: int64}, zones: {type: integer, format: int64}}}
    BackupRun:
      x-record: Protection.BackupRun
      type: object
      properties:
        name: {type: string}
        repository: {type: string}
        complete: {type: boolean}
        reason: {type: string}
        message: {type: string}
        startedAt: {type: [string, 'null']}
        completedAt: {type: [string, 'null']}
        bytes: {type: integer, format: int64}
        unreadableFiles: {type: integer, format: int64}
    ServerSettingsVersion: {x-record: ServerSettings.Version, type: object, properties: {version: {type: string}}}
    VolumeResource: {x-record: VolumeResource, type: object, properties: {namespace: {type: string}, generation: {type: integer, format: int64}, spec: {type: object}}}
    VolumeResourceReplacement: {x-record: VolumeResource.Replacement, type: object, required: [generation, spec], additionalProperties: false, properties: {generation: {type: integer, format: int64}, spec: {type: object}}}
    Protection:
      x-record: Protection
      type: object
      properties:
        lastGoodBackup: {type: [object, 'null'], properties: {name: {type: string}, repository: {type: string}, complete: {type: boolean}, reason: {type: string}, message: {type: string}, startedAt: {type: [string, 'null']}, completedAt: {type: [string, 'null']}, bytes: {type: integer, format: int64}, unreadableFiles: {type: integer, format: int64}}}
        backups: {type: array, items: {$ref: '#/components/schemas/BackupRun'}}
        schedules: {type: array, items: {type: object, properties: {name: {type: string}, schedule: {type: string}, repository: {type: string}, suspended: {type: boolean}, nextAt: {type: [string, 'null']}}}}
        backupsProblem: {type: string}
        secondSite: {type: [object, 'null'], properties: {site: {type: string}, role: {type: string}, checkpointAt: {type: [string, 'null']}, lagSeconds: {type: [integer, 'null'], format: int64}, lagBytes: {type: [integer, 'null'], format: int64}, problem: {type: string}}}
        keptAfterDeletion: {type: [string, 'null']}
    UnlockedVersions:
      x-record: UnlockedVersions
      type: object
      properties:
        items: {type: array, items: {type: object, properties: {key: {type: string}, versionId: {type: string}, size: {type: integer, format: int64}, modified: {type: string}, latest: {type: boolean}, legalHold: {type: boolean}}}}
        truncated: {type: boolean}
        next: {type: string}
    CheckReportUnreadable:
      x-record: CheckReport.Unreadable
      type: object
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/DamagedFile'}}
        kept:
          type: [array, 'null']
          description: Files in snapshots, the history window, noncurrent versions and uploads. Their current versions may be intact
          items: {type: object, properties: {file: {$ref: '#/components/schemas/DamagedFile'}, where: {type: string}}}
        truncated: {type: boolean}
        next: {type: string}
        silent: {type: array, items: {type: string}}
    DamagedFile: {x-record: CheckReport.DamagedFile, type: object, properties: {key: {type: string}, size: {type: integer, format: int64}, version: {type: string}, lostBytes: {type: integer, format: int64}}}
    CheckReportContents:
      x-record: CheckReport.Contents
      type: object
      properties:
        bytes: {type: integer, format: int64}
        badCopies: {type: integer, format: int64, description: Copies and shards that are damaged or missing. The nodes repair them if they can}
        unverifiedExtents: {type: integer, format: int64, description: 'Extents that may be unreadable, because nodes have not read their part'}
        skipped: {type: array, items: {type: string}, description: 'Nodes and cold stores that could not be asked, and why'}
        truncated: {type: boolean}
        next: {type: string}
        progress: {$ref: '#/components/schemas/CheckProgress'}
    CheckProgress:
      x-record: CheckReport.Progress
      type: object
      description: How far the present stage of a check is. A figure that is not known is null
      properties: {stage: {type: string}, percent: {type: [integer, 'null'], format: int64}, secondsLeft: {type: [integer, 'null'], format: int64}}
    CheckReport:
      x-record: CheckReport
      type: object
      properties:
        entries: {type: integer, format: int64}
        noncurrentVersions: {type: integer, format: int64}
        snapshotRecords: {type: integer, format: int64}
        extents: {type: integer, format: int64}
        extentsInOtherGroups: {type: integer, format: int64}
        lostExtents: {type: integer, format: int64, description: Extents that their group does not hold any more}
        leftOverExtents: {type: integer, format: int64, description: Extents that other groups have held for more than a day and nothing refers to}
        coldExtents: {type: integer, format: int64, description: Extents in cold stores. Missing objects are among the faults}
        unreadableKeys: {type: array, items: {type: string}, description: The first 100 files with bytes that no replica can provide}
        misfits: {type: integer, format: int64}
        misfitKeys: {type: array, description: Keys that do not fit into the tree of a mountable volume, items: {type: string}}
        faults: {type: array, items: {type: string}, description: 'Wrong reference counts and usage counters, unreadable earlier versions, and what could not be checked; at most 100 of each'}
        next: {type: string, description: Only in a part of a check. Empty after the last one}
        progress: {$ref: '#/components/schemas/CheckProgress'}
    SnapshotOfAll:
      x-record: SnapshotInfo.OfAll
      type: object
      properties: {name: {type: string}, items: {type: array, items: {$ref: '#/components/schemas/Snapshot'}}, failed: {type: array, items: {type: object, properties: {volume: {type: string}, detail: {type: string}}}}}
    StateDifference: {x-record: StateDifference, type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/Difference'}}, truncated: {type: boolean}, next: {type: string}}}
    StateRestoreResult: {x-record: StateRestore.Result, type: object, properties: {added: {type: integer, format: int64}, changed: {type: integer, format: int64}, removed: {type: integer, format: int64}, undoSnapshot: {type: [string, 'null']}}}
    FileBatch: {x-record: FileBatch, type: object, additionalProperties: false, properties: {files: {type: array, maxItems: 256, items: {$ref: '#/components/schemas/BatchFile'}}, once: {type: boolean, description: Demands X-Moorage-Session}, positions: {type: array, items: {type: integer, minimum: 0, maximum: 255}, description: The position of each file in the first batch that had this number of X-Moorage-Session}}}
    FileParts: {x-record: FileParts, type: object, additionalProperties: false, properties: {versions: {type: array, minItems: 1, maxItems: 10000, items: {type: string}}}}
    FilePartsStep: {x-record: FileParts.Step, type: object, properties: {upload: {type: string}, version: {type: string}}}
    FileBatchResults:
      x-record: FileBatch.Results
      type: object
      properties:
        results: {type: array, items: {type: object, properties: {key: {type: string}, status: {type: integer, format: int64}, type: {type: string}, title: {type: string}, detail: {type: string}, instance: {type: string}, requestId: {type: string}, currentVersion: {type: string}, horizon: {type: string}, mayHaveTakenEffect: {type: boolean}}}}
    FileListingDeleted: {x-record: FileListing.Deleted, type: object, properties: {deleted: {type: integer, format: int64}}}
    FileListingTransferred: {x-record: FileListing.Transferred, type: object, properties: {entries: {type: integer, format: int64}}}
    ClusterState:
      x-record: ClusterState
      type: object
      properties:
        name: {type: string}
        namespace: {type: string}
        conditions: {type: array, items: {type: object, properties: {type: {type: string}, status: {type: string}, reason: {type: string}, message: {type: string}}}}
        capacityBytes: {type: integer, format: int64}
        usedBytes: {type: integer, format: int64}
        hasConsole: {type: boolean}
        managesUsers: {type: boolean}
        oneProcess: {type: boolean}
        s3Endpoint: {type: [string, 'null']}
    TrafficReport:
      x-record: TrafficReport
      type: object
      properties:
        minutes:
          type: array
          items: {type: object, properties: {time: {type: string}, requestsPerSecond: {type: number}, errorsPerSecond: {type: number}, readBytesPerSecond: {type: integer, format: int64}, writtenBytesPerSecond: {type: integer, format: int64}, medianMs: {type: [number, 'null']}, p99Ms: {type: [number, 'null']}, usedBytes: {type: [integer, 'null'], format: int64}}}
        volumes: {type: array, items: {$ref: '#/components/schemas/TrafficRate'}}
        users: {type: array, items: {$ref: '#/components/schemas/TrafficRate'}}
        growth: {type: [object, 'null'], properties: {bytesPerDay: {type: integer, format: int64}, since: {type: string}}}
        problem: {type: string}
    UserChanges:
      x-record: UserInfo.Changes
      type: object
      additionalProperties: false
      properties:
        clusterRole: {$ref: '#/components/schemas/ClusterRole'}
        grants: {type: array, items: {$ref: '#/components/schemas/Grant'}}
        subjects: {type: array, items: {$ref: '#/components/schemas/Subject'}}
        suspended: {type: boolean}
        rateLimits: {$ref: '#/components/schemas/RateLimits'}
        policy: {type: string, description: 'A policy in JSON, without Principal. The user may do only what it allows, and needs no grant. An empty string removes it'}
        permissionsBoundary: {type: string, description: 'A second policy, which must allow each request too. An empty string removes it'}
        expirationTime: {type: string, description: Time in RFC 3339 from which the user counts as suspended. An empty string removes it}
    UserVerdict: {x-record: UserInfo.Verdict, type: object, properties: {allowed: {type: boolean}, partly: {type: boolean, description: 'Only some of it is allowed, or only for some requests; allowed is then false'}, rule: {type: string}, publicAccess: {type: string, description: What opens the volume to everybody; empty if nothing does}}}
    KeyEntryPage: {x-record: KeyEntry.Page, type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/KeyValue'}}, truncated: {type: boolean}, next: {type: string}}}
    KeyTransactionOutcome: {x-record: KeyTransaction.Outcome, type: object, properties: {succeeded: {type: boolean}, version: {type: string}, results: {type: array, items: {$ref: '#/components/schemas/OperationResult'}}}}
    KeyEntrySwapped: {x-record: KeyEntry.Swapped, type: object, properties: {swapped: {type: boolean}, version: {type: string}, current: {$ref: '#/components/schemas/KeyValue'}}}
    KeyEntryIncremented: {x-record: KeyEntry.Incremented, type: object, properties: {key: {type: string}, number: {type: integer, format: int64}, version: {type: string}}}
    LeaseRequest: {x-record: LeaseInfo.Request, type: object, required: [ttlMs], additionalProperties: false, properties: {ttlMs: {type: integer, minimum: 1000, maximum: 86400000}}}
    LeaseRevoked: {x-record: LeaseInfo.Revoked, type: object, properties: {existed: {type: boolean}, deleted: {type: integer, format: int64}}}
    ChangeEventPage: {x-record: ChangeEvent.Page, type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/Change'}}, next: {type: string}, more: {type: boolean}, horizon: {type: string}, epoch: {type: string}}}
    CursorRequest: {x-record: CursorInfo.Request, type: object, additionalProperties: false, properties: {since: {type: string, default: now}, prefix: {type: string}}}
    CursorMove:
      x-record: CursorInfo.Move
      type: object
      required: [position]
      additionalProperties: false
      properties: {position: {type: string, description: The next of that page}, from: {type: string, description: Only if the cursor is still at this position}}
    CursorPage:
      x-record: CursorInfo.Page
      type: object
      properties: {items: {type: array, items: {$ref: '#/components/schemas/Change'}}, next: {type: string}, more: {type: boolean}, horizon: {type: string}, position: {type: [string, 'null']}}
    WebhookRequest:
      x-record: WebhookInfo.Request
      type: object
      required: [url, secret]
      additionalProperties: false
      properties: {url: {type: string, format: uri}, secret: {type: string, minLength: 16}, prefix: {type: string}, format: {type: string, enum: [changes, s3], default: changes}, since: {type: string, default: now}}
    LogMembers:
      x-record: LogMembers
      type: object
      properties:
        volume: {type: string}
        group: {type: string}
        leader: {type: [string, 'null']}
        leaderAddress: {type: [string, 'null']}
        term: {type: integer, format: int64}
        members:
          type: array
          items:
            type: object
            properties:
              node: {type: string}
              id: {type: string}
              address: {type: string}
              isLeader: {type: boolean}
              role: {type: string}
              term: {type: integer, format: int64}
              lastLogIndex: {type: integer, format: int64}
              commitIndex: {type: integer, format: int64}
              appliedIndex: {type: integer, format: int64}
              snapshotIndex: {type: integer, format: int64}
              reason: {type: string}
              lag: {type: integer, format: int64}
    LogItemPage: {x-record: LogItem.Page, type: object, properties: {items: {type: array, items: {$ref: '#/components/schemas/LogItem'}}, next: {type: integer, format: int64}, more: {type: boolean}, horizon: {type: integer, format: int64}}}
    LogItemSubmitted: {x-record: LogItem.Submitted, type: object, properties: {index: {type: integer, format: int64}, succeeded: {type: boolean}, result: {$ref: '#/components/schemas/OperationResult'}}}
    LogItemCommitment: {x-record: LogItem.Commitment, type: object, properties: {index: {type: integer, format: int64}, committed: {type: boolean}, term: {type: integer, format: int64}, reason: {type: string}}}
    RaftCommitLeadership: {x-record: RaftCommit.Leadership, type: object, properties: {is_leader: {type: boolean}}}
    RaftCommitGot:
      x-record: RaftCommit.Got
      type: object
      properties:
        log_index: {type: integer, format: int64}
        is_leader: {type: boolean}
        succeeded: {type: boolean, description: 'false: cas found another value'}
        existed: {type: boolean}
        value: {type: [string, 'null']}
        value_base64: {type: string}
        value_omitted: {type: boolean}
        encrypted: {type: boolean}
    RaftCommitReplaced:
      x-record: RaftCommit.Replaced
      type: object
      properties:
        log_index: {type: integer, format: int64}
        is_leader: {type: boolean}
        succeeded: {type: boolean, description: 'false: cas found another value'}
        existed: {type: boolean}
        previous_value: {type: [string, 'null']}
        previous_value_base64: {type: string}
        previous_value_omitted: {type: boolean}
        encrypted: {type: boolean}
    RaftCommitWait: {x-record: RaftCommit.Wait, type: object, required: [log_index], additionalProperties: false, properties: {log_index: {type: integer, format: int64}, timeout_ms: {type: integer, minimum: 0, maximum: 60000, default: 10000}}}
    RaftCommitPage: {x-record: RaftCommit.Page, type: object, properties: {commits: {type: array, items: {$ref: '#/components/schemas/Commit'}}, count: {type: integer, format: int64}, more: {type: boolean}}}
    GroupRecoveryPlan:
      x-record: GroupInfo.RecoveryPlan
      type: object
      properties:
        group: {type: string}
        survivor: {type: string}
        lost: {type: array, items: {type: string}}
        behind: {type: array, items: {type: string}}
        lastLogTerm: {type: integer, format: int64}
        lastLogIndex: {type: integer, format: int64}
        commitIndex: {type: integer, format: int64}
        missingExtents: {type: integer, format: int64}
        volumes: {type: integer, format: int64}
        losses: {type: array, items: {type: string}}
        recoveredAs: {type: [string, 'null']}
    HealthReport:
      x-record: HealthReport
      type: object
      properties:
        status: {type: string}
        reason: {type: string}
        rebalancing: {type: string}
        healing: {type: string}
        freeing: {type: string, description: How much deleted data is still on the disks}
        checks: {type: array, items: {type: string}, description: The progress of each running fsck}
        spaceWarning: {type: string}
        findings: {type: array, description: 'All that is wrong, the worst first. The status judges only nodes and replicas', items: {$ref: '#/components/schemas/Finding'}}
        kubernetesUnreachable: {type: boolean, description: 'Whether this API server lacks its connection to the Kubernetes API'}
        publicVolumes: {type: object, additionalProperties: {type: string}}
        ruleWarnings: {type: array, items: {type: string}}
        volumes: {type: array, items: {$ref: '#/components/schemas/Volume'}}
        nodes: {type: array, items: {$ref: '#/components/schemas/Node'}}
    Finding: {x-record: Finding, type: object, properties: {reason: {type: string}, severity: {type: string, description: 'critical, warning or info'}, resource: {type: string, description: KIND/NAME}, message: {type: string}, remedy: {type: string}, runbook: {type: string}}}
    HealthReportProbe: {x-record: HealthReport.Probe, type: object, properties: {status: {type: string}, reason: {type: string}}}
    ServerSettings: {x-record: ServerSettings, type: object, properties: {values: {type: object}, changeable: {type: array, items: {type: string}}}}
    ServerSettingsConsoleLink: {x-record: ServerSettings.ConsoleLink, type: object, description: The answer to POST /console/links, properties: {path: {type: string}, user: {type: string}, validSeconds: {type: integer, format: int64}}}
