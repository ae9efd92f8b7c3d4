package main

import (
	"context"
	"fmt"
	"time"

	"github.com/minio/minio-go/v7"
)

const objectsPerPage = 1000

// listAll lets each client list all objects, again and again. A listing that has begun is completed.
func listAll(s3 *minio.Client) workload {
	list := func() (int, error) {
		pages := *objects/objectsPerPage + 1
		ctx, cancel := context.WithTimeout(context.Background(), time.Duration(pages)**timeout)
		defer cancel()
		count := 0
		for object := range s3.ListObjectsIter(ctx, *bucket, minio.ListObjectsOptions{Prefix: *prefix, Recursive: true}) {
			if object.Err != nil {
				return count, fmt.Errorf("list %s: %w", *prefix, object.Err)
			}
			count++
		}
		if count != *objects {
			return count, fmt.Errorf("list %s: %d objects instead of %d", *prefix, count, *objects)
		}
		return count, nil
	}
	return func(_ int, timeIsOver bool) operation {
		if timeIsOver {
			return nil
		}
		return list
	}
}
