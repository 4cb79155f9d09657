package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nicholas-fedor/shoutrrr"
	"github.com/nicholas-fedor/shoutrrr/pkg/types"

	"bcm/internal/backoff"
)

// If a chat service asks for a short pause, the delivery waits and retries at once, within these
// limits. A regular retry of the notification would take minutes.
const (
	maxShortPauses      = 3
	maxShortPauseLength = 20 * time.Second
)

// postChat sends the text of a message to one chat, within the service's limits on size and rate.
func postChat(ctx context.Context, u *url.URL, m Message) error {
	for pauses := 0; ; {
		c := &chatClient{client: httpClient(chatTLSConfig(u))}
		err := c.post(u, escapeForChat(u, m.Text))
		answer := c.lastResponse.Load()
		if err == nil || answer == nil {
			return err
		}

		short, ok := m.withHalfText()
		if ok && answer.status == http.StatusRequestEntityTooLarge {
			m = short
			continue
		}

		refusal := &refusalError{err.Error(), answer.retryAfter}
		if answer.retryAfter <= 0 || answer.retryAfter > maxShortPauseLength || pauses == maxShortPauses {
			return refusal
		}

		pauses++

		if backoff.Sleep(ctx, answer.retryAfter) != nil {
			return refusal
		}
	}
}

// chatClient remembers the last answer of a chat service, which the library's errors don't reveal.
type chatClient struct {
	client       *client
	lastResponse atomic.Pointer[chatResponse]
}

type chatResponse struct {
	status     int
	retryAfter time.Duration
}

// Do sends a request.
func (c *chatClient) Do(r *http.Request) (*http.Response, error) {
	answer, err := c.client.Do(r)
	if err == nil {
		c.lastResponse.Store(&chatResponse{answer.StatusCode, retryAfter(answer.Header.Get("Retry-After"))})
	}

	return answer, err
}

// post sends a text once.
func (c *chatClient) post(u *url.URL, text string) error {
	sending, giveUp := context.WithCancelCause(context.Background())
	defer giveUp(nil)

	address := u.String()
	options := types.SenderOptions{HTTPClient: c, DialContext: chatDialer(u, giveUp), Timeout: sendTimeout}
	sender, err := shoutrrr.CreateSenderWithOptions(options, address)
	if err != nil {
		return fmt.Errorf("the URL of the chat service: %s", redacted(err, address, publicHost(u)))
	}
	defer func() { _ = sender.Close() }() // the result of the delivery is known by then

	if err := errors.Join(sender.SendContext(sending, text, nil)...); err != nil {
		reason := cmp.Or(context.Cause(sending), err)
		return errors.New(redacted(reason, address, publicHost(u)))
	}

	return nil
}

// chatDialer connects to the services that don't use HTTP. It gives up when an MQTT broker can't be reached:
// the library would try again until the timeout, and then report only that.
func chatDialer(u *url.URL, giveUp context.CancelCauseFunc) types.DialContextFunc {
	isMQTT := strings.HasPrefix(serviceOf(u), "mqtt")

	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dialer().DialContext(ctx, network, address)
		if err != nil && isMQTT {
			giveUp(err)
		}

		return conn, err
	}
}

// chatOptions returns the names of the options that list the chats of a service.
func chatOptions(u *url.URL) []string {
	return map[string][]string{"telegram": {"chats", "channels"}, "matrix": {"rooms", "room"}}[serviceOf(u)]
}

// chatsOf returns the chats that a URL lists, sorted. The library would give up at the first one
// that fails, or repeat the message to all.
func chatsOf(u *url.URL) (chats []string) {
	for key, values := range u.Query() {
		if slices.Contains(chatOptions(u), strings.ToLower(key)) {
			chats = append(chats, strings.FieldsFunc(values[0], func(r rune) bool { return r == ',' || r == ' ' })...)
		}
	}

	slices.Sort(chats)

	return slices.Compact(chats)
}

// urlForChat returns a URL with only one of its chats. It also drops Telegram's option parsemode:
// our texts are plain, and Telegram refuses a single _ or < as invalid markup.
func urlForChat(u *url.URL, chat string) *url.URL {
	options := chatOptions(u)
	query := u.Query()
	for key := range query {
		if slices.Contains(options, strings.ToLower(key)) || strings.EqualFold(key, "parsemode") {
			query.Del(key)
		}
	}

	query.Set(options[0], chat)

	one := *u
	one.RawQuery = query.Encode()

	return &one
}
