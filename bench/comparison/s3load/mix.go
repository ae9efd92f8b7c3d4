package main

import (
	"bytes"
	"context"
	cryptorand "crypto/rand"
	"encoding/binary"
	"math/rand/v2"
	"net/http"
	"slices"

	"github.com/minio/minio-go/v7"
)

// A deck has warp's default shares: 45% GET, 30% HEAD, 15% PUT and 10% DELETE. rows.py repeats these numbers.
const (
	getsPerDeck    = 9
	headsPerDeck   = 6
	putsPerDeck    = 3
	deletesPerDeck = 2
	deckSize       = getsPerDeck + headsPerDeck + putsPerDeck + deletesPerDeck
)

// Garage stores equal blocks once, so an upload gets new random bytes at this distance.
const stampInterval = 64 << 10

// A mix deals requests to all clients from one deck after another. The number of a deck seeds its order and its keys,
// so every store gets the same sequence. A turn consists of whole decks, so its shares are exact.
//
// GET and HEAD choose among the first objects, which never change. The objects after those are a queue: PUT appends to
// it, and DELETE removes the oldest. The queue begins with the spare objects, and grows with each deck.
type mix struct {
	s3 *minio.Client
	// The content that each client uploads.
	bodies [][]byte
	// The number of requests that all turns have dealt.
	dealt int
	// The methods that are left in the current deck.
	deck   []string
	random *rand.Rand
	// For each PUT of this turn whose object no DELETE has taken, a channel that is closed when the PUT has ended.
	uploads             map[int]chan struct{}
	nextPut, nextDelete int
}

func newMix(s3 *minio.Client) *mix {
	decks := *earlier / deckSize
	return &mix{
		s3:         s3,
		bodies:     randomBodies(*clients),
		dealt:      decks * deckSize,
		uploads:    map[int]chan struct{}{},
		nextPut:    *objects + *spare + decks*putsPerDeck,
		nextDelete: *objects + decks*deletesPerDeck,
	}
}

func randomBodies(count int) [][]byte {
	bodies := [][]byte{make([]byte, *size)}
	cryptorand.Read(bodies[0])
	for len(bodies) < count {
		bodies = append(bodies, bytes.Clone(bodies[0]))
	}
	return bodies
}

func stamp(body []byte) {
	for offset := 0; offset+8 <= len(body); offset += stampInterval {
		binary.LittleEndian.PutUint64(body[offset:], rand.Uint64())
	}
}

func (m *mix) next(client int, timeIsOver bool) operation {
	if len(m.deck) == 0 {
		if timeIsOver || m.dealt-*earlier >= *limit {
			return nil
		}
		m.shuffle()
	}
	method := m.deck[0]
	m.deck = m.deck[1:]
	m.dealt++
	switch method {
	case http.MethodGet:
		return request(method, m.random.IntN(*objects), m.get)
	case http.MethodHead:
		return request(method, m.random.IntN(*objects), m.head)
	case http.MethodPut:
		return m.dealPut(m.bodies[client])
	default:
		return m.dealDelete()
	}
}

func (m *mix) shuffle() {
	m.deck = slices.Concat(
		slices.Repeat([]string{http.MethodGet}, getsPerDeck),
		slices.Repeat([]string{http.MethodHead}, headsPerDeck),
		slices.Repeat([]string{http.MethodPut}, putsPerDeck),
		slices.Repeat([]string{http.MethodDelete}, deletesPerDeck),
	)
	m.random = rand.New(rand.NewPCG(uint64(m.dealt/deckSize), 0))
	m.random.Shuffle(deckSize, func(i, j int) { m.deck[i], m.deck[j] = m.deck[j], m.deck[i] })
}

func (m *mix) dealPut(body []byte) operation {
	number, ended := m.nextPut, make(chan struct{})
	m.nextPut++
	m.uploads[number] = ended
	return request(http.MethodPut, number, func(ctx context.Context, key string) error {
		defer close(ended)
		stamp(body)
		_, err := m.s3.PutObject(ctx, *bucket, key, bytes.NewReader(body), int64(len(body)), minio.PutObjectOptions{})
		return err
	})
}

func (m *mix) dealDelete() operation {
	number, upload := m.nextDelete, m.uploads[m.nextDelete]
	m.nextDelete++
	delete(m.uploads, number)
	return request(http.MethodDelete, number, func(ctx context.Context, key string) error {
		// This waits only for a PUT that has outlasted the deletion of the whole queue before it.
		if upload != nil {
			<-upload
		}
		return m.s3.RemoveObject(ctx, *bucket, key, minio.RemoveObjectOptions{})
	})
}

func (m *mix) get(ctx context.Context, key string) error { return get(ctx, m.s3, key) }

func (m *mix) head(ctx context.Context, key string) error { return head(ctx, m.s3, key) }
