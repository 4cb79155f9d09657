package fsm

import (
	"regexp"
	"slices"
	"strings"
)

// SecretNeeded returns the error for a change that would send a stored secret to a new address. Otherwise, a user
// who may change an address could read the secret.
func SecretNeeded(field, address string) *Error {
	return InvalidField(field, "must be entered again, because the stored one would go to %s", address)
}

// CheckNoLogin returns an error if an address has a user or a password in it. It doesn't quote the address.
func CheckNoLogin(field string, addresses ...string) error {
	if strings.Contains(strings.Join(addresses, " "), "@") {
		return InvalidField(field, "must not contain a user or a password, because other users see it")
	}
	return nil
}

var (
	// A slash after the first colon belongs to a scheme or a path, as in postgres://user@host.
	loginAtStart = regexp.MustCompile(`^[^/\s:@=]+:([^/\s@][^\s@]*)@`)

	// The user may be a mail address, as is usual with Active Directory.
	loginInURL = regexp.MustCompile(`//[^/\s:=]+:([^\s@]*)@`)

	portAndPath    = regexp.MustCompile(`^\d+[/,]`)
	passwordOption = regexp.MustCompile(`(?i)[\s,;?&](password|passwd|pwd)=`)
)

// hasPassword reports whether a text has a password in a usual notation of URLs and shares.
func hasPassword(text string) bool {
	hasLogin := func(notation *regexp.Regexp) bool {
		login := notation.FindStringSubmatch(text)
		return login != nil && !portAndPath.MatchString(login[1])
	}

	return passwordOption.MatchString(text) || hasLogin(loginAtStart) || hasLogin(loginInURL)
}

// CheckNoPasswordIn returns an error if an address or a path has a password. It doesn't quote the text.
func CheckNoPasswordIn(field string, texts ...string) error {
	if slices.ContainsFunc(texts, hasPassword) {
		return InvalidField(field, "must not contain a password, because other users see it")
	}
	return nil
}
