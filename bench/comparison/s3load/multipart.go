package main

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"

	"github.com/minio/minio-go/v7"
)

// These are the defaults of awscli.
const (
	partBytes   = 8 << 20
	partsAtOnce = 10
	checksum    = minio.ChecksumCRC32
)

// uploadAll uploads objects in parts. The uploads share their content, so there must be one client.
func uploadAll(s3 *minio.Client) (workload, check) {
	content := randomBodies(1)[0]
	core := minio.Core{Client: s3}
	return create(s3, func(ctx context.Context, _ int, key string) error {
		stamp(content)
		algorithm := map[string]string{"X-Amz-Checksum-Algorithm": checksum.String()}
		id, err := core.NewMultipartUpload(ctx, *bucket, key, minio.PutObjectOptions{UserMetadata: algorithm})
		if err != nil {
			return err
		}
		bodies := slices.Collect(slices.Chunk(content, partBytes))
		parts, failures := make([]minio.CompletePart, len(bodies)), make([]error, len(bodies))
		places := make(chan struct{}, partsAtOnce)
		var running sync.WaitGroup
		for index, body := range bodies {
			places <- struct{}{}
			running.Go(func() {
				parts[index], failures[index] = uploadPart(ctx, core, key, id, index+1, body)
				<-places
			})
		}
		running.Wait()
		if err := errors.Join(failures...); err != nil {
			return err
		}
		_, err = core.CompleteMultipartUpload(ctx, *bucket, key, id, parts, minio.PutObjectOptions{})
		return err
	})
}

// uploadPart sends the checksum as awscli does: over HTTPS in the trailer of an unsigned body, and otherwise in a header.
func uploadPart(ctx context.Context, core minio.Core, key, id string, number int, body []byte) (minio.CompletePart, error) {
	sum := checksum.ChecksumBytes(body).Encoded()
	field := http.Header{}
	field.Set(checksum.Key(), sum)
	options := minio.PutObjectPartOptions{CustomHeader: field}
	if *https {
		options = minio.PutObjectPartOptions{Trailer: field}
	}
	part, err := core.PutObjectPart(ctx, *bucket, key, id, number, bytes.NewReader(body), int64(len(body)), options)
	return minio.CompletePart{PartNumber: number, ETag: part.ETag, ChecksumCRC32: sum}, err
}
