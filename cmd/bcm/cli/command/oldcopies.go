package command

import (
	"fmt"
	"strings"

	"bcm/internal/advice"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
)

// OldCopiesText describes how much space old copies take, and when it will be freed.
func (a *App) OldCopiesText(all ...client.OldCopies) string {
	var texts []string
	for _, o := range all {
		size := "size not known yet"
		if o.Bytes > 0 {
			size = format.Size(o.Bytes)
		}

		switch {
		case o.FreedAt != nil:
			texts = append(texts, size+", freed by "+a.Time(*o.FreedAt))
		case o.State == "kept":
			texts = append(texts,
				fmt.Sprintf("%s, kept because %s (bcm storage reclaim %s)", size, o.Reason, advice.Quote(o.Storage)))
		default:
			texts = append(texts, size+", not freed yet because "+o.Reason)
		}
	}

	return strings.Join(texts, "; ")
}
