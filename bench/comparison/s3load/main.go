// Command s3load runs one turn of bench/compare.py through minio-go, the S3 library of MinIO's benchmark warp.
// Over plain HTTP, that library signs each chunk of an upload. Only the load "upload" does without the library.
//
// The objects exist before the turn, and their keys are the prefix and a number of eight digits.
// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY hold the credentials. turn.py passes the flags and reads the summary.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

var (
	load     = flag.String("load", "", "mixed, list-all, connect, copy, delete, multipart or upload")
	endpoint = flag.String("endpoint", "", "host and port of the store")
	https    = flag.Bool("https", false, "use HTTPS, and accept any certificate")
	region   = flag.String("region", "", "region of the signatures")
	bucket   = flag.String("bucket", "", "bucket of the objects")
	prefix   = flag.String("prefix", "", "start of each key")
	objects  = flag.Int("objects", 0, "number of objects that are read, listed, copied or deleted")
	size     = flag.Int("size", 0, "bytes of each object")
	clients  = flag.Int("clients", 0, "number of concurrent operations")
	length   = flag.Duration("length", 0, "length of the turn")
	timeout  = flag.Duration("timeout", 0, "longest time for a request")
	requests = flag.String("requests", "", "upload: file with the heads of the requests, separated by zero bytes")
	spare    = flag.Int("spare", 0, "mixed: number of further objects that existed before the first turn, for DELETE")
	earlier  = flag.Int("earlier", 0, "what earlier turns have added to the rate")
	limit    = flag.Int("limit", 0, "mixed, copy, multipart: number of operations that ends the turn early")
)

// An operation returns how much it adds to the rate: the number of objects for a listing or a deletion, and otherwise 1.
type operation func() (int, error)

// A workload returns the next operation of a client, or nil at the end of the turn. Calls never overlap.
type workload func(client int, timeIsOver bool) operation

// A check looks at the effect of a turn, after its time has been taken.
type check func(ctx context.Context) error

type summary struct {
	Count      int     `json:"count"`
	Seconds    float64 `json:"seconds"`
	P99Ms      float64 `json:"p99_ms"`
	CPUSeconds float64 `json:"cpu_seconds"`
	// The first error; empty if there was none.
	Failure string `json:"failure"`
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	if *objects < 1 || *clients < 1 {
		log.Fatal("-objects and -clients must be at least 1")
	}
	s3, err := connect()
	if err != nil {
		log.Fatal(err)
	}
	var next workload
	var verify check
	switch *load {
	case "mixed":
		next = newMix(s3).next
	case "list-all":
		next = listAll(s3)
	case "connect":
		next = getAll(s3)
	case "copy":
		next, verify = copyAll(s3)
	case "delete":
		next, verify = deleteAll(s3)
	case "multipart":
		next, verify = uploadAll(s3)
	case "upload":
		if next, err = upload(); err != nil {
			log.Fatal(err)
		}
	default:
		log.Fatalf("-load %q is unknown; -help lists the loads", *load)
	}
	result := run(next)
	if verify != nil && result.Failure == "" {
		ctx, cancel := context.WithTimeout(context.Background(), *timeout)
		defer cancel()
		if err := verify(ctx); err != nil {
			result.Failure = fmt.Sprintf("after the turn: %.300s", err)
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(result); err != nil {
		log.Fatal(err)
	}
}

func connect() (*minio.Client, error) {
	transport, err := minio.DefaultTransport(*https)
	if err != nil {
		return nil, err
	}
	if *https {
		transport.TLSClientConfig.InsecureSkipVerify = true
	}
	transport.MaxIdleConnsPerHost = *clients * partsAtOnce
	// This client resumes no TLS session, so each connection has a full handshake.
	transport.DisableKeepAlives = *load == "connect"
	transport.ResponseHeaderTimeout = *timeout
	return minio.New(*endpoint, &minio.Options{
		Creds:     credentials.NewEnvAWS(),
		Secure:    *https,
		Region:    *region,
		Transport: transport,
		// This is the number of attempts. A second one would hide a failure.
		MaxRetries: 1,
	})
}

// run keeps all clients busy until the workload ends or an operation fails, and waits for the operations in flight.
func run(next workload) summary {
	var (
		lock      sync.Mutex // Guards result, latencies and the calls of next.
		result    summary
		latencies []time.Duration
		running   sync.WaitGroup
	)
	began, cpuBefore := time.Now(), cpuTime()
	take := func(client int) operation {
		lock.Lock()
		defer lock.Unlock()
		if result.Failure != "" {
			return nil
		}
		return next(client, time.Since(began) >= *length)
	}
	record := func(count int, latency time.Duration, err error) {
		lock.Lock()
		defer lock.Unlock()
		result.Count += count
		latencies = append(latencies, latency)
		if err != nil {
			result.Failure = cmp.Or(result.Failure, fmt.Sprintf("%.300s", err))
		}
	}
	for client := range *clients {
		running.Go(func() {
			for perform := take(client); perform != nil; perform = take(client) {
				start := time.Now()
				count, err := perform()
				record(count, time.Since(start), err)
			}
		})
	}
	running.Wait()
	result.Seconds, result.CPUSeconds = time.Since(began).Seconds(), (cpuTime() - cpuBefore).Seconds()
	if len(latencies) == 0 {
		result.Failure = "the turn ended before its first operation"
		return result
	}
	slices.Sort(latencies)
	result.P99Ms = 1000 * latencies[len(latencies)*99/100].Seconds()
	return result
}

// cpuTime returns the user and system time of this process.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
