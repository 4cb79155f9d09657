package notify

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/nicholas-fedor/shoutrrr"
	"github.com/nicholas-fedor/shoutrrr/pkg/format"
	"github.com/nicholas-fedor/shoutrrr/pkg/types"
)

// sendChat sends a message to a chat service, given as a URL of the shoutrrr library.
func sendChat(ctx context.Context, address string, m Message) error {
	u, err := url.Parse(address)
	if err != nil {
		return errors.New("the URL of the chat service: failed to parse URL")
	}
	if u.Scheme == "http" || u.Scheme == "https" {
		form := cmp.Or(chatForm(u), "ntfy://HOST/TOPIC")
		return fmt.Errorf("the URL of a chat service must begin with the name of the service, as in %s", form)
	}
	if err := checkChatHost(ctx, u, net.DefaultResolver.LookupNetIP); err != nil {
		return err
	}

	options := types.SenderOptions{HTTPClient: httpClient(chatTrust(u)), Timeout: sendLimit}
	sender, err := shoutrrr.CreateSenderWithOptions(options, address)
	if err != nil {
		return fmt.Errorf("the URL of the chat service: %s", redacted(err, address, publicHost(u)))
	}

	text := shorten(m.Subject+"\n\n"+m.Text, chatLimit(serviceOf(u)))
	if err := errors.Join(sender.Send(text, nil)...); err != nil {
		return errors.New(redacted(err, address, publicHost(u)))
	}

	return nil
}

// serviceOf returns the name of a chat service, such as generic for generic+https://host.
func serviceOf(u *url.URL) string {
	service, _, _ := strings.Cut(u.Scheme, "+")

	return service
}

// chatForm says how to write a URL that was copied from a well-known chat service. It returns ""
// for other URLs.
func chatForm(u *url.URL) string {
	const teams = "teams://?host=URL, with the percent-encoded URL of the workflow"

	for domain, form := range map[string]string{
		".hooks.slack.com":       "slack://hook:A-B-C@webhook for https://hooks.slack.com/services/A/B/C",
		".discord.com":           "discord://TOKEN@ID for https://discord.com/api/webhooks/ID/TOKEN",
		".api.telegram.org":      "telegram://TOKEN@telegram?chats=CHAT",
		".chat.googleapis.com":   "googlechat://chat.googleapis.com/…",
		".logic.azure.com":       teams,
		".api.powerplatform.com": teams,
	} {
		if strings.HasSuffix("."+strings.ToLower(u.Hostname()), domain) {
			return form
		}
	}

	return ""
}

// chatTrust applies the options of a URL that turn off the check of certificates. The library
// ignores them when it is given a client.
func chatTrust(u *url.URL) *tls.Config {
	option, ok := map[string]string{"ntfy": "disabletlsverification", "gotify": "insecureskipverify"}[serviceOf(u)]
	if !ok {
		return nil
	}

	for key, values := range u.Query() {
		if on, _ := format.ParseBool(values[0], false); on && strings.EqualFold(key, option) {
			return &tls.Config{InsecureSkipVerify: true} //nolint:gosec // the user asked for it
		}
	}

	return nil
}

// lookupFunc resolves a host name, as [net.Resolver.LookupNetIP] does.
type lookupFunc func(ctx context.Context, network, host string) ([]netip.Addr, error)

// checkChatHost checks the addresses of services to which the library connects with its own dialer.
func checkChatHost(ctx context.Context, u *url.URL, lookup lookupFunc) error {
	if !slices.Contains([]string{"smtp", "mqtt", "mqtts", "matrix"}, serviceOf(u)) {
		return nil
	}

	addresses, _ := lookup(ctx, "ip", u.Hostname()) //nolint:errcheck // only a proxy may know the name
	for _, ip := range addresses {
		if err := checkAddress("tcp", netip.AddrPortFrom(ip, 0).String(), nil); err != nil {
			return err
		}
	}

	return nil
}

// publicHost returns the host of a chat URL, or "" if the service may have a secret in its place.
func publicHost(u *url.URL) string {
	switch serviceOf(u) {
	case "bark", "generic", "gotify", "matrix", "mattermost", "mqtt", "mqtts", "ntfy", "rocketchat",
		"signal", "smtp", "zulip":
		return u.Hostname()
	}

	return ""
}

// redacted returns the text of an error without the words of a URL, except its scheme and the
// given host: any other word can be a secret.
func redacted(err error, address, host string) string {
	scheme, rest, _ := strings.Cut(address, "://")
	text := strings.ReplaceAll(err.Error(), address, scheme+"://…")

	for _, word := range strings.FieldsFunc(rest, func(r rune) bool { return strings.ContainsRune("/:@?&=", r) }) {
		if len(word) > 3 && word != scheme && word != host {
			text = strings.ReplaceAll(text, word, "…")
		}
	}

	return text
}
