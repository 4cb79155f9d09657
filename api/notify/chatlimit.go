package notify

import (
	"fmt"
	"math"
	"strings"
)

// chatLimit returns how many bytes a message to a chat service may have.
func chatLimit(service string) int {
	switch service {
	case "generic", "smtp", "mqtt", "mqtts":
		return math.MaxInt
	case "pushover", "pagerduty":
		return 1024
	case "twilio":
		return 1600
	case "bark", "discord", "join", "notifiarr", "signal", "wecom":
		return 2000
	}

	return 3500 // many take 4096, including a title
}

// withHalfText returns the message with half of its text, for a server that has refused its size.
// It returns false if the text is too short to be the cause.
func (m Message) withHalfText() (Message, bool) {
	const minLength = 400
	if len(m.Text) < 2*minLength {
		return m, false
	}

	m.Text = shorten(m.Text, len(m.Text)/2)

	return m, true
}

// shorten cuts a text to limit bytes, and says how many items of its lists are left out.
func shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}

	const reserved = 80 // for the last line
	end := limit - reserved
	kept := strings.ToValidUTF8(text[:end], "") + "…"

	// Keep whole items, unless a long one would leave the message nearly empty.
	if i := strings.LastIndex(text[:end], "\n- "); i > end/2 {
		kept = text[:i]
	}

	if more := countItems(text) - countItems(kept); more > 0 {
		kept += fmt.Sprintf("\n- and %d more; see the console", more)
	}

	return kept
}

// countItems returns the number of items in the lists of a text, with those already left out.
func countItems(text string) (items int) {
	for line := range strings.Lines(text) {
		var more int
		if _, err := fmt.Sscanf(line, "- and %d more", &more); err == nil {
			items += more
		} else if strings.HasPrefix(line, "- ") {
			items++
		}
	}

	return items
}
