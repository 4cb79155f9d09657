package notify

import (
	"net/mail"
	"net/url"
	"slices"
	"strings"

	"bcm/fsm"
)

// ParseAddresses extracts the bare e-mail addresses from user input. An entry may contain display
// names, spaces or several addresses. It keeps an entry that it can't read, which
// [Target.RedactedURL] then refuses.
func ParseAddresses(entries []string) (all []string) {
	for _, entry := range entries {
		list, err := mail.ParseAddressList(entry)
		if err != nil {
			list, err = mail.ParseAddressList(strings.ReplaceAll(entry, ";", ",")) // as Outlook writes lists
		}
		if err != nil {
			all = append(all, entry)
		}

		for _, one := range list {
			all = append(all, one.Address)
		}
	}

	slices.Sort(all)

	return slices.Compact(all)
}

// CheckChatURL returns an error that says how to write a URL if it names no chat service.
func CheckChatURL(address string) error {
	if _, err := parseChatURL(address); err != nil {
		return fsm.InvalidField("url", "%v", err)
	}

	return nil
}

// RedactedURL checks the addresses of a receiver. It returns its URL without secrets, which can be
// anywhere except in the scheme and the host.
func (t Target) RedactedURL() (string, error) {
	for _, address := range t.To {
		a, err := mail.ParseAddress(address)
		if err != nil || a.Address != address {
			return "", fsm.InvalidField("to", "%q is not an e-mail address, such as ops@example.org", address)
		}
	}

	if t.URL == "" {
		return "", nil // the state machine checks whether a URL is required
	}

	u, err := url.Parse(t.URL)
	switch {
	case err != nil || u.Scheme == "" || hasUnescapedPassword(u):
		return "", fsm.InvalidField("url", "is not a URL, such as https://hooks.example.org/bcm; "+
			"in a password or token, write %s", "# as %23, % as %25, / as %2F and ? as %3F")
	case t.Type == fsm.WebhookReceiver && !isHTTP(u):
		return "", fsm.InvalidField("url", "a webhook needs a URL that begins with https://")
	case t.Type == fsm.EmailReceiver:
		return "", fsm.InvalidField("url", "a receiver of type email has addresses and no URL")
	case t.Type == fsm.ChatReceiver:
		return u.Scheme + "://…", nil
	}

	return u.Scheme + "://" + u.Host + "/…", nil
}

// hasUnescapedPassword reports whether a # in the password has turned the host into a fragment.
func hasUnescapedPassword(u *url.URL) bool {
	return u.User == nil && strings.Contains(u.Fragment, "@")
}

// isHTTP reports whether a URL is an HTTP or HTTPS address with a host.
func isHTTP(u *url.URL) bool {
	return (u.Scheme == "https" || u.Scheme == "http") && u.Host != ""
}
