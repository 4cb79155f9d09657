package notify

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"

	"bcm/fsm"
)

func TestShorten(t *testing.T) {
	for service, limit := range map[string]int{"telegram": 4096, "wecom": 2048, "pushover": 1024} {
		for length := 5; length < 3000; length += 271 {
			item := "- critical: " + strings.Repeat("ü", length) + "\n"
			got := shorten("subject\n\n"+strings.Repeat(item, 200)+"- and 300 more\n", chatLimit(service))

			shown := strings.Count(got, "- c")
			want := fmt.Sprintf("and %d more", 500-shown)
			switch {
			case len(got) > limit:
				t.Errorf("%s: len(got) = %v, want at most %v", service, len(got), limit)
			case shown == 0:
				t.Errorf("%s: shown is 0, want a value", service)
			case !utf8.ValidString(got):
				t.Errorf("%s: utf8.ValidString(got) = false, want true", service)
			case !strings.Contains(got, want):
				t.Errorf("%s: got %q, want it to contain %q", service, got, want)
			}
		}
	}
}

func TestLargeMessageToOwnNtfy(t *testing.T) {
	service := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || len(body) > 4096 {
			w.WriteHeader(http.StatusBadRequest)
		}
		fmt.Fprint(w, "{}")
	}))

	service.Config.ErrorLog = log.New(io.Discard, "", 0)
	service.StartTLS()
	defer service.Close()

	host := service.Listener.Addr().String()
	m := Message{Subject: "500 failures", Text: strings.Repeat("- critical: a backup failed\n", 500)}
	for address, want := range map[string]string{
		"ntfy://" + host + "/topic?DisableTLSVerification=yes": "<nil>",
		"ntfy://" + host + "/topic?disabletlsverification=no":  "trust store",
		"https://" + host + "/topic":                           "name of the service",
	} {
		err := Send(t.Context(), Target{Type: fsm.ChatReceiver, URL: address}, m)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", address, err, want)
		}
	}
}

func TestErrorsShowOnlyPublicHosts(t *testing.T) {
	for service, want := range map[string]string{"gotify": "word …", "pushover": "… …"} {
		u := &url.URL{Scheme: service, Host: "word", Path: "/secret"}
		if got := redacted(errors.New("word secret"), u.String(), publicHost(u)); got != want {
			t.Errorf("%s: got %q, want %q", service, got, want)
		}
	}
}

func TestServicesWithoutHTTPRefuseForbiddenAddresses(t *testing.T) {
	const want = "can't be the address of a server"

	// Without the check, the unspecified address would lead to this server.
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	host := strings.Replace(server.Listener.Addr().String(), "127.0.0.1", "0.0.0.0", 1)

	for _, form := range []string{
		"mqtt://%s/topic",
		"mqtts://%s/topic",
		"smtp://%s/?from=bcm@example.com&to=ops@example.com",
		"xmpp://bcm:secret@%s/?to=ops@example.com",
		"xmpps://bcm:secret@%s/?to=ops@example.com",
	} {
		err := sendChat(t.Context(), fmt.Sprintf(form, host), nil, Message{Subject: "subject", Text: "text"})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", form, err, want)
		}
	}
}

func TestEachChatGetsItsOwnURL(t *testing.T) {
	for address, want := range map[string]string{
		"telegram://1:a@telegram?Chats=@b,7,@b&ParseMode=HTML&title=x": "[chats=7&title=x chats=%40b&title=x]",
		"matrix://:token@host?room=ops":                                "[rooms=ops]",
		"ntfy://host/topic?chats=a,b":                                  "[]",
	} {
		u, err := parseChatURL(address)
		if err != nil {
			t.Fatal(err)
		}

		var got []string
		for _, chat := range chatsOf(u) {
			got = append(got, urlForChat(u, chat).RawQuery)
		}

		if fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, want %s", address, got, want)
		}
	}
}

func TestLimitsOfUnknownChatService(t *testing.T) {
	var requests atomic.Int32
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/closed":
			w.Header().Set("Retry-After", "600")
			w.WriteHeader(http.StatusTooManyRequests)
		case requests.Add(1) == 1:
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusTooManyRequests)
		case r.ContentLength > 2000:
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		}
	}))
	defer service.Close()

	m := Message{Subject: "500 failures", Text: strings.Repeat("- critical: a backup failed\n", 500)}
	if err := Send(t.Context(), Target{Type: fsm.ChatReceiver, URL: "generic+" + service.URL}, m); err != nil {
		t.Errorf("got %v, want a delivery after a pause", err)
	}

	err := Send(t.Context(), Target{Type: fsm.ChatReceiver, URL: "generic+" + service.URL + "/closed"}, m)
	got, ok := errors.AsType[*refusalError](err)
	if !ok || got.retryAfter != 10*time.Minute {
		t.Errorf("got %#v, want a pause of ten minutes", err)
	}
}
