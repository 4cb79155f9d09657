package notify

import (
	"net/url"
	"regexp"
	"strings"
)

// escapeForChat returns a text that a chat service shows as it is. Any user of a backed-up machine can name a file
// "@channel [log in](https://example.org)", and an alert then contains that name.
func escapeForChat(u *url.URL, text string) string {
	switch serviceOf(u) {
	case "bark", "generic", "gotify", "homeassistant", "ifttt", "join", "logger", "mqtt", "mqtts", "opsgenie",
		"pagerduty", "pushbullet", "pushover", "signal", "signalgrid", "smtp", "twilio", "xmpp", "xmpps":
		return text // plain text, or input for a program
	case "ntfy":
		if !isOptionOn(u, "markdown") {
			return text
		}
		return asInlineCode(text)
	case "discord", "mattermost", "notifiarr", "rocketchat", "zulip":
		return asInlineCode(text)
	case "slack":
		return slackEscaper.Replace(asInlineCode(text))
	case "googlechat":
		return asInlineCode(breakTags(text))
	case "teams":
		return breakTags(markdownEscaper.Replace(text)) // its cards have no inline code
	}

	return breakTags(text)
}

var (
	slackEscaper    = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
	markdownEscaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "_", `\_`, "[", `\[`, "`", "\\`")

	listMarker = regexp.MustCompile(`^ *(- )?`)
	plainLine  = regexp.MustCompile(`^([\pL\pN][\pL\pN .,:;'"()/%?…-]*)?$`)

	// tagStart matches where <at id=all>, @room and the address of [text](address) begin.
	tagStart = regexp.MustCompile(`(<|\B@)([\pL!@#/])|(\])(\()`)
)

// asInlineCode marks each line that may contain markup as code, in which services render nothing and notify nobody.
// Unlike a code block, inline code is wrapped, and survives a service that shows each line on its own.
func asInlineCode(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		marker := listMarker.FindString(line)
		if rest := line[len(marker):]; !plainLine.MatchString(rest) {
			lines[i] = marker + "`" + strings.ReplaceAll(rest, "`", "ˋ") + "`"
		}
	}

	return strings.Join(lines, "\n")
}

// breakTags puts an invisible word joiner into each tag, mention and link, for services that can't escape them.
func breakTags(text string) string { return tagStart.ReplaceAllString(text, "$1$3\u2060$2$4") }

// fitToChat shortens a text until it is within a service's limit after escaping. Cutting the escaped text would
// leave its last line unprotected.
func fitToChat(u *url.URL, text string) string {
	limit := chatLimit(serviceOf(u))
	short := shorten(text, limit)
	for room := limit; len(escapeForChat(u, short)) > limit; short = shorten(text, room) {
		room -= room / 10
	}

	return short
}
