package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"
)

// upload sends each of the prepared requests once over TLS, as wrk would, with a body of random bytes.
// The connections are opened before the turn.
func upload() (workload, error) {
	text, err := os.ReadFile(*requests)
	if err != nil {
		return nil, err
	}
	heads := bytes.Split(text, []byte{0})
	var senders []func(head []byte) error
	for _, body := range randomBodies(min(*clients, len(heads))) {
		connection, err := tls.Dial("tcp", *endpoint, &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			return nil, err
		}
		answers := bufio.NewReader(connection)
		senders = append(senders, func(head []byte) error { return exchange(connection, answers, head, body) })
	}
	return func(client int, timeIsOver bool) operation {
		if timeIsOver || len(heads) == 0 || client >= len(senders) {
			return nil
		}
		head := heads[0]
		heads = heads[1:]
		return func() (int, error) { return 1, senders[client](head) }
	}, nil
}

func exchange(connection *tls.Conn, answers *bufio.Reader, head, body []byte) error {
	if err := connection.SetDeadline(time.Now().Add(*timeout)); err != nil {
		return err
	}
	stamp(body)
	for _, part := range [][]byte{head, body} {
		if _, err := connection.Write(part); err != nil {
			return err
		}
	}
	answer, err := http.ReadResponse(answers, nil)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if answer.StatusCode/100 != 2 {
		return fmt.Errorf("HTTP %d: %s", answer.StatusCode, text)
	}
	return err
}
