package notify

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/format"
	"github.com/nicholas-fedor/shoutrrr/pkg/router"
)

// sendChat sends a message to a chat service, given as a URL of the shoutrrr library. If the URL
// names several chats, each gets its own message. If selectedChats is not empty, only those chats
// get one.
func sendChat(ctx context.Context, address string, selectedChats []string, m Message) error {
	u, err := parseChatURL(address)
	if err != nil {
		return err
	}

	m.Text = fitToChat(u, m.Subject+"\n\n"+m.Text)
	chats := chatsOf(u)
	if len(chats) == 0 {
		return postChat(ctx, u, m)
	}
	if len(chats) == 1 {
		return postChat(ctx, urlForChat(u, chats[0]), m)
	}

	var failed recipientsError
	for _, chat := range chats {
		if len(selectedChats) > 0 && !slices.Contains(selectedChats, chat) {
			continue
		}
		if err := postChat(ctx, urlForChat(u, chat), m); err != nil {
			failed.add(fmt.Errorf("chat %s: %w", chat, err), chat)
		}
	}

	return failed.orNil()
}

// parseChatURL parses the URL of a chat service. Its errors contain no secrets.
func parseChatURL(address string) (*url.URL, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, errors.New("the URL of the chat service: failed to parse URL")
	}

	if u.Scheme == "http" || u.Scheme == "https" {
		form := cmp.Or(suggestedChatURL(u), "ntfy://HOST/TOPIC")
		return nil, fmt.Errorf("the URL of a chat service must begin with the name of the service, as in %s", form)
	}

	services := new(router.ServiceRouter).ListServices()
	if !slices.Contains(services, serviceOf(u)) {
		slices.Sort(services)
		return nil, fmt.Errorf("unknown service %.32q; use one of %s", serviceOf(u), strings.Join(services, ", "))
	}

	return u, nil
}

// serviceOf returns the name of a chat service, such as generic for generic+https://host.
func serviceOf(u *url.URL) string {
	service, _, _ := strings.Cut(u.Scheme, "+")

	return service
}

// suggestedChatURL says how to write a URL that was copied from a well-known chat service. It
// returns "" for other URLs.
func suggestedChatURL(u *url.URL) string {
	const teams = "teams://?host=URL, with the percent-encoded URL of the workflow"

	forms := map[string]string{
		".hooks.slack.com":       "slack://hook:A-B-C@webhook for https://hooks.slack.com/services/A/B/C",
		".discord.com":           "discord://TOKEN@ID for https://discord.com/api/webhooks/ID/TOKEN",
		".api.telegram.org":      "telegram://TOKEN@telegram?chats=CHAT",
		".chat.googleapis.com":   "googlechat://chat.googleapis.com/…",
		".logic.azure.com":       teams,
		".api.powerplatform.com": teams,
	}

	for domain, form := range forms {
		if strings.HasSuffix("."+strings.ToLower(u.Hostname()), domain) {
			return form
		}
	}

	return ""
}

// chatTLSConfig applies the options of a URL that turn off the check of certificates. The library
// ignores them when it is given a client.
func chatTLSConfig(u *url.URL) *tls.Config {
	option, ok := map[string]string{"ntfy": "disabletlsverification", "gotify": "insecureskipverify"}[serviceOf(u)]
	if !ok || !isOptionOn(u, option) {
		return nil
	}

	return &tls.Config{InsecureSkipVerify: true} //nolint:gosec // the user asked for it
}

// isOptionOn reports whether a chat URL switches an option on, in any spelling that the library accepts.
func isOptionOn(u *url.URL, option string) bool {
	for key, values := range u.Query() {
		on, _ := format.ParseBool(values[0], false)
		if on && strings.EqualFold(key, option) {
			return true
		}
	}

	return false
}

// publicHost returns the host of a chat URL, or "" if the service may have a secret in its place.
func publicHost(u *url.URL) string {
	switch serviceOf(u) {
	case "bark", "generic", "gotify", "homeassistant", "matrix", "mattermost", "mqtt", "mqtts", "ntfy",
		"rocketchat", "signal", "smtp", "xmpp", "xmpps", "zulip":
		return u.Hostname()
	}

	return ""
}

// redacted returns the text of an error without the words of a URL, except its scheme and the
// given host: any other word can be a secret.
func redacted(err error, address, host string) string {
	scheme, rest, _ := strings.Cut(address, "://")
	text := strings.ReplaceAll(err.Error(), address, scheme+"://…")

	if decoded, err := url.QueryUnescape(rest); err == nil {
		rest += "/" + decoded
	}

	for _, word := range strings.FieldsFunc(rest, func(r rune) bool { return strings.ContainsRune("/:@?&=", r) }) {
		if len(word) > 3 && word != scheme && word != host {
			text = strings.ReplaceAll(text, word, "…")
		}
	}

	return text
}
