// Requests IDs from Ordo singly, as a range, with an idempotency key, and in bulk. Usage: next [COUNT]
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	ordo "ordo/v1"
)

const (
	limit   = 10 * time.Second // The time limit for retries.
	oneCall = 8 * time.Second  // The timeout of one attempt. A member responds within 5 s.
	window  = 1000             // The limit for pending requests. A session allows 1,024.
)

var (
	ErrRejected       = errors.New("rejected")       // The request had no effect, and a retry would fail too.
	ErrUnavailable    = errors.New("Unavailable")    // The request had no effect, so it is safe to retry.
	ErrOutcomeUnknown = errors.New("OutcomeUnknown") // The request may have taken effect. Retry with the same key.
)

var stubs []ordo.SequencesClient

type method[Req, Resp any] func(ordo.SequencesClient, context.Context, Req, ...grpc.CallOption) (Resp, error)

// call tries the members in turn. After an unknown outcome, it retries only a repeatable request.
func call[Req, Resp any](invoke method[Req, Resp], request Req, repeatable bool) (Resp, error) {
	var failure *status.Status
	inDoubt := false
	start := time.Now()
	for attempt := 0; time.Since(start) < limit; attempt++ {
		var trailer metadata.MD
		one, done := context.WithTimeout(context.Background(), oneCall)
		response, err := invoke(stubs[attempt%len(stubs)], one, request, grpc.Trailer(&trailer))
		done()
		if err == nil {
			return response, nil
		}
		failure = status.Convert(err)
		reason := strings.Join(trailer.Get("ordo-reason"), "")
		if reason != "" && reason != "unavailable" && reason != "outcome-unknown" {
			return response, fmt.Errorf("%w: %v (%s): %s", ErrRejected, failure.Code(), reason, failure.Message())
		}
		// Only the reason "unavailable" guarantees that the request had no effect. An error without a reason
		// comes from the gRPC library, and the connection may have failed after the request was sent.
		inDoubt = inDoubt || reason != "unavailable"
		if inDoubt && !repeatable {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	kind := ErrUnavailable
	if inDoubt {
		kind = ErrOutcomeUnknown
	}
	return *new(Resp), fmt.Errorf("%w: %v: %s", kind, failure.Code(), failure.Message())
}

func next(name string, count uint32, key string) (*ordo.NextReply, error) {
	return call(ordo.SequencesClient.Next, &ordo.NextRequest{Name: name, Count: count, Key: key}, key != "")
}

// idStream holds the state of a session. Its requests are numbered, so a retry on any member is safe.
type idStream struct {
	name                               string
	session, lastNumber, lowest, total uint64
	pending                            map[uint64]bool
	ids                                []int64
}

func nextMany(name string, total uint64) ([]int64, error) {
	opened, err := call(ordo.SequencesClient.OpenSession, &ordo.OpenSessionRequest{}, true)
	if err != nil {
		return nil, err
	}
	m := &idStream{name: name, session: opened.SessionId, lowest: 1, total: total, pending: map[uint64]bool{}}
	for attempt := 0; len(m.ids) < int(total); attempt++ {
		if err := m.runStream(stubs[attempt%len(stubs)]); errors.Is(err, ErrRejected) {
			return nil, err
		} else if err != nil {
			time.Sleep(100 * time.Millisecond) // Retry on the next member with the same request numbers.
		}
	}
	// If closing fails, the session expires later.
	_, _ = call(ordo.SequencesClient.CloseSession, &ordo.CloseSessionRequest{SessionId: m.session}, true)
	return m.ids, nil
}

// runStream opens a stream, and sends pending requests before new ones.
func (m *idStream) runStream(stub ordo.SequencesClient) error {
	context, end := context.WithTimeout(context.Background(), 30*time.Second)
	defer end()
	stream, err := stub.NextStream(context)
	if err != nil {
		return err
	}
	var retries []uint64
	for number := m.lowest; number <= m.lastNumber; number++ {
		if m.pending[number] {
			retries = append(retries, number)
		}
	}
	for len(m.ids) < int(m.total) {
		if frame := m.frame(retries); len(frame.Items) > 0 {
			if err := stream.Send(frame); err != nil {
				return err
			}
		}
		responses, err := stream.Recv()
		if err != nil {
			return err
		}
		retries = nil
		for _, item := range responses.Items {
			switch {
			case codes.Code(item.Code) == codes.OK:
				delete(m.pending, item.Number)
				m.ids = append(m.ids, item.First)
			case item.Reason == "unavailable" || item.Reason == "outcome-unknown":
				retries = append(retries, item.Number)
			default:
				return fmt.Errorf("%w: %s: %s", ErrRejected, item.Reason, item.Detail)
			}
		}
		if len(retries) > 0 {
			time.Sleep(100 * time.Millisecond)
		}
	}
	return nil
}

// frame builds a frame with the retries and as many new requests as the window allows.
func (m *idStream) frame(retries []uint64) *ordo.NextFrame {
	for m.lowest <= m.lastNumber && !m.pending[m.lowest] {
		m.lowest++
	}
	for m.lastNumber < m.total && m.lastNumber+1 < m.lowest+window {
		m.lastNumber++
		m.pending[m.lastNumber] = true
		retries = append(retries, m.lastNumber)
	}
	frame := &ordo.NextFrame{SessionId: m.session, LowestPending: m.lowest}
	for _, number := range retries {
		frame.Items = append(frame.Items, &ordo.NextItem{Number: number, Name: m.name})
	}
	return frame
}

func run(total uint64) error {
	one, err := next("orders", 1, "")
	if err != nil {
		return err
	}
	ten, err := next("orders", 10, "")
	if err != nil {
		return err
	}
	keyed, err := next("orders", 1, "order-4711")
	if err != nil {
		return err
	}
	repeated, err := next("orders", 1, "order-4711")
	if err != nil {
		return err
	}
	fmt.Printf("one: %d\nten: %d to %d\nby key: %d and again %d\n", one.First, ten.First, ten.Last, keyed.First, repeated.First)
	ids, err := nextMany("orders", total)
	if err != nil {
		return err
	}
	lowest, highest, distinct := ids[0], ids[0], map[int64]bool{}
	for _, id := range ids {
		distinct[id] = true
		if id < lowest {
			lowest = id
		}
		if id > highest {
			highest = id
		}
	}
	fmt.Printf("over a stream: %d ids, %d to %d\n", len(distinct), lowest, highest)
	if _, err = next("orders", 2, "order-4711"); !errors.Is(err, ErrRejected) {
		return err
	}
	fmt.Println(err)
	return nil
}

func main() {
	members, total := os.Getenv("ORDO_SERVER"), uint64(1000)
	if members == "" {
		members = "127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430"
	}
	if len(os.Args) > 1 {
		total, _ = strconv.ParseUint(os.Args[1], 10, 32)
	}
	for _, member := range strings.Split(members, ",") {
		connection, err := grpc.Dial(member, grpc.WithInsecure())
		if err != nil {
			panic(err)
		}
		stubs = append(stubs, ordo.NewSequencesClient(connection))
	}
	if err := run(total); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
