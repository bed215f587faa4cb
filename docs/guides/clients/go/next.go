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

// client has the services of one member.
type client struct {
	ordo.SequenceServiceClient
	ordo.SessionServiceClient
}

var stubs []client

type method[Req, Resp any] func(client, context.Context, Req, ...grpc.CallOption) (Resp, error)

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
		code := strings.Join(trailer.Get("ordo-error-code"), "")
		if code != "" && code != "unavailable" && code != "outcome-unknown" {
			return response, fmt.Errorf("%w: %v (%s): %s", ErrRejected, failure.Code(), code, failure.Message())
		}
		// Only the code "unavailable" guarantees that the request had no effect. An error without a code
		// comes from the gRPC library, and the connection may have failed after the request was sent.
		inDoubt = inDoubt || code != "unavailable"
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

func next(name string, count uint32, key string) (*ordo.NextResponse, error) {
	request := &ordo.NextRequest{Name: name, Count: &count}
	if key != "" {
		request.IdempotencyKey = &key
	}
	return call(client.Next, request, key != "")
}

// idStream holds the state of a session. Its requests are numbered, so a retry on any member is safe.
type idStream struct {
	name                               string
	session, lastNumber, lowest, total uint64
	pending                            map[uint64]bool
	ids                                []int64
}

func nextMany(name string, total uint64) ([]int64, error) {
	opened, err := call(client.CreateSession, &ordo.CreateSessionRequest{}, true)
	if err != nil {
		return nil, err
	}
	m := &idStream{name: name, session: opened.Id, lowest: 1, total: total, pending: map[uint64]bool{}}
	for attempt := 0; len(m.ids) < int(total); attempt++ {
		if err := m.runStream(stubs[attempt%len(stubs)]); errors.Is(err, ErrRejected) {
			return nil, err
		} else if err != nil {
			time.Sleep(100 * time.Millisecond) // Retry on the next member with the same request numbers.
		}
	}
	// If this fails, the session expires later.
	_, _ = call(client.DeleteSession, &ordo.DeleteSessionRequest{Id: m.session}, true)
	return m.ids, nil
}

// runStream opens a stream, and sends pending requests before new ones.
func (m *idStream) runStream(stub client) error {
	context, end := context.WithTimeout(context.Background(), 30*time.Second)
	defer end()
	stream, err := stub.Execute(context)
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
		if batch := m.batch(retries); len(batch.Items) > 0 {
			if err := stream.Send(batch); err != nil {
				return err
			}
		}
		responses, err := stream.Recv()
		if err != nil {
			return err
		}
		retries = nil
		for _, item := range responses.Items {
			switch code := item.GetProblem().GetCode(); {
			case item.GetNext() != nil:
				delete(m.pending, item.RequestNumber)
				m.ids = append(m.ids, item.GetNext().First)
			case code == "unavailable" || code == "outcome-unknown":
				retries = append(retries, item.RequestNumber)
			default:
				return fmt.Errorf("%w: %s: %s", ErrRejected, code, item.GetProblem().GetDetail())
			}
		}
		if len(retries) > 0 {
			time.Sleep(100 * time.Millisecond)
		}
	}
	return nil
}

// batch builds a batch with the retries and as many new requests as the window allows.
func (m *idStream) batch(retries []uint64) *ordo.ExecuteRequest {
	for m.lowest <= m.lastNumber && !m.pending[m.lowest] {
		m.lowest++
	}
	for m.lastNumber < m.total && m.lastNumber+1 < m.lowest+window {
		m.lastNumber++
		m.pending[m.lastNumber] = true
		retries = append(retries, m.lastNumber)
	}
	batch := &ordo.ExecuteRequest{SessionId: &m.session, LowestPending: m.lowest}
	request := &ordo.RequestItem_Next{Next: &ordo.NextRequest{Name: m.name}}
	for _, number := range retries {
		batch.Items = append(batch.Items, &ordo.RequestItem{RequestNumber: number, Request: request})
	}
	return batch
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
		stubs = append(stubs, client{ordo.NewSequenceServiceClient(connection), ordo.NewSessionServiceClient(connection)})
	}
	if err := run(total); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
