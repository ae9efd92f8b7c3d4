// Stores and reads an object with the defaults of AWS's SDK for Go.
package main

import (
	"context"
	"io"
	"log"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	ctx, bucket, key := context.Background(), os.Getenv("BUCKET_NAME"), "go"
	client := s3.NewFromConfig(must(config.LoadDefaultConfig(ctx)))
	must(client.PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: strings.NewReader("hello")}))
	must(io.Copy(os.Stdout, must(client.GetObject(ctx, &s3.GetObjectInput{Bucket: &bucket, Key: &key})).Body))
}
