package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"
)

// getAll reads the objects in a cycle.
func getAll(s3 *minio.Client) workload {
	dealt := 0
	return func(_ int, timeIsOver bool) operation {
		if timeIsOver {
			return nil
		}
		dealt++
		return request(http.MethodGet, dealt%*objects, func(ctx context.Context, key string) error { return get(ctx, s3, key) })
	}
}

// create makes up to -limit new objects. Their keys continue those of earlier turns, and are outside the prefix.
// The answers to these requests have no length, so the check asks for that of the last object.
func create(s3 *minio.Client, send func(ctx context.Context, number int, key string) error) (workload, check) {
	dealt, last := 0, ""
	next := func(_ int, timeIsOver bool) operation {
		if timeIsOver || dealt >= *limit {
			return nil
		}
		number := *earlier + dealt
		dealt++
		key := *load + "/" + keyOf(number)
		last = key
		return request(*load, number, func(ctx context.Context, _ string) error { return send(ctx, number, key) })
	}
	return next, func(ctx context.Context) error { return head(ctx, s3, last) }
}

// copyAll copies the objects in a cycle, each with one CopyObject.
func copyAll(s3 *minio.Client) (workload, check) {
	return create(s3, func(ctx context.Context, number int, key string) error {
		source := minio.CopySrcOptions{Bucket: *bucket, Object: keyOf(number % *objects)}
		_, err := s3.CopyObject(ctx, minio.CopyDestOptions{Bucket: *bucket, Object: key}, source)
		return err
	})
}

// deleteAll deletes the objects that follow those of earlier turns, with one DeleteObjects for each 1000.
func deleteAll(s3 *minio.Client) (workload, check) {
	remove := func() (int, error) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Duration(*objects/objectsPerPage+1)**timeout)
		defer cancel()
		keys := make(chan minio.ObjectInfo, *objects)
		for number := range *objects {
			keys <- minio.ObjectInfo{Key: keyOf(*earlier + number)}
		}
		close(keys)
		for failure := range s3.RemoveObjects(ctx, *bucket, keys, minio.RemoveObjectsOptions{}) {
			return *objects, fmt.Errorf("delete %s: %w", failure.ObjectName, failure.Err)
		}
		return *objects, nil
	}
	next := func(int, bool) operation {
		once := remove
		remove = nil
		return once
	}
	return next, func(ctx context.Context) error {
		for object := range s3.ListObjectsIter(ctx, *bucket, minio.ListObjectsOptions{Prefix: *prefix, Recursive: true}) {
			if object.Err != nil {
				return object.Err
			}
			return fmt.Errorf("%s still exists", object.Key)
		}
		return nil
	}
}

func get(ctx context.Context, s3 *minio.Client, key string) error {
	object, err := s3.GetObject(ctx, *bucket, key, minio.GetObjectOptions{})
	if err != nil {
		return err
	}
	defer object.Close()
	read, err := io.Copy(io.Discard, object)
	if err != nil {
		return err
	}
	return checkSize(read)
}

func head(ctx context.Context, s3 *minio.Client, key string) error {
	info, err := s3.StatObject(ctx, *bucket, key, minio.StatObjectOptions{})
	if err != nil {
		return err
	}
	return checkSize(info.Size)
}

func checkSize(actual int64) error {
	if actual != int64(*size) {
		return fmt.Errorf("%d bytes instead of %d", actual, *size)
	}
	return nil
}

func keyOf(number int) string {
	return fmt.Sprintf("%s%08d", *prefix, number)
}

// request returns an operation that calls send with the key of an object and a deadline.
func request(method string, number int, send func(ctx context.Context, key string) error) operation {
	return func() (int, error) {
		ctx, cancel := context.WithTimeout(context.Background(), *timeout)
		defer cancel()
		key := keyOf(number)
		if err := send(ctx, key); err != nil {
			return 1, fmt.Errorf("%s %s: %w", method, key, err)
		}
		return 1, nil
	}
}
