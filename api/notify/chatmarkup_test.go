package notify

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestNamesStayTextInChats(t *testing.T) {
	const text = "bcm: warning: 2 files\n\n- a_b @all [x](y) <!here> `c` \\d me@example.org\n  - plain, too\n# e"

	code := "bcm: warning: 2 files\n\n- `a_b @all [x](y) <!here> ˋcˋ \\d me@example.org`\n  - plain, too\n`# e`"
	joined := strings.NewReplacer("@all", "@\u2060all", "](", "]\u2060(", "<!", "<\u2060!")

	for address, want := range map[string]string{
		"ntfy://host/topic":              text,
		"generic+https://host":           text,
		"ntfy://host/topic?Markdown=yes": code,
		"mattermost://host/token":        code,
		"discord://token@id":             code,
		"slack://hook:A-B-C@webhook":     strings.Replace(code, "<!here>", "&lt;!here&gt;", 1),
		"googlechat://host/space":        joined.Replace(code),
		"matrix://user:secret@host":      joined.Replace(text),
		"future://host":                  joined.Replace(text),
		"teams://?host=x": joined.Replace(
			"bcm: warning: 2 files\n\n- a\\_b @all \\[x](y) <!here> \\`c\\` \\\\d me@example.org\n  - plain, too\n# e"),
	} {
		u, _ := url.Parse(address)
		if got := escapeForChat(u, text); got != want {
			t.Errorf("%s: got %q, want %q", address, got, want)
		}
	}
}

func TestLongChatMessageIsEscapedToItsEnd(t *testing.T) {
	var got struct{ Text string }
	service := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_ = json.NewDecoder(r.Body).Decode(&got)
	}))
	defer service.Close()

	address := "mattermost://" + service.Listener.Addr().String() + "/token?disabletls=yes"
	m := Message{Subject: "bcm: warning", Text: "- " + strings.Repeat("`@channel", 1000)}
	if err := sendChat(t.Context(), address, nil, m); err != nil {
		t.Fatal(err)
	}

	isOneSpan := strings.Count(got.Text, "`") == 2 && strings.HasSuffix(got.Text, "…`")
	if !isOneSpan || len(got.Text) > chatLimit("mattermost") {
		t.Errorf("got %d bytes, want one span of code within the limit: %s", len(got.Text), got.Text)
	}
}
