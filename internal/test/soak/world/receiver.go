package world

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"sync"
)

// Receiver is a webhook that keeps its messages.
type Receiver struct {
	URL string

	mu  sync.Mutex
	got []Message
}

// Message is the body of a call of the webhook.
type Message struct {
	Type string
	Data struct{ Subject, Text string }
}

// StartReceiver starts a webhook on the router. It ends with the world.
func StartReceiver() (*Receiver, error) {
	listener, err := new(net.ListenConfig).Listen(context.Background(), "tcp", "10.0.0.1:0")
	if err != nil {
		return nil, err
	}

	r := &Receiver{URL: "http://" + listener.Addr().String()}
	go func() { panic(http.Serve(listener, r)) }()

	return r, nil
}

// ServeHTTP keeps a message.
func (r *Receiver) ServeHTTP(_ http.ResponseWriter, request *http.Request) {
	var m Message
	if err := json.NewDecoder(request.Body).Decode(&m); err != nil {
		m.Type = err.Error()
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	r.got = append(r.got, m)
}

// Take returns the messages since the last call.
func (r *Receiver) Take() (got []Message) {
	r.mu.Lock()
	defer r.mu.Unlock()

	got, r.got = r.got, nil

	return got
}
