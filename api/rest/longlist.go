package rest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"strconv"

	"github.com/danielgtaylor/huma/v2"
)

// LongList is an answer that may not fit into memory. Clients get it as one [List].
type LongList[D any] struct {
	List[D]

	// NextPage returns the page with a cursor. If it is set, the answer contains all pages.
	NextPage func(next string) (List[D], error)
}

// HandleLongList is [Handle] for a list that is sent while it is read. If a later page fails, it
// aborts the connection, so that the client doesn't take the list for complete.
func HandleLongList[D any](h func(c *Call) (LongList[D], error)) Binder {
	return func(a *API, r Route) {
		op := a.Operation(r, http.StatusOK)
		op.Responses[strconv.Itoa(http.StatusOK)] = &huma.Response{
			Description: http.StatusText(http.StatusOK),
			Content: map[string]*huma.MediaType{
				"application/json": {Schema: a.Document.Schema(reflect.TypeFor[List[D]]())},
			},
		}

		a.Document.Add(&op)
		a.addRaw(r, func(c *Call) error {
			list, err := h(c)
			if err != nil {
				return err
			}

			c.setObjectHeaders(nil, "")
			c.SetHeader("Content-Type", "application/json")
			if list.NextPage == nil || list.Next == "" {
				_ = json.NewEncoder(c.Writer).Encode(list.List) // it fails only if the client is gone
				return nil
			}

			if err := list.writeAllPages(bufio.NewWriterSize(c.Writer, 64<<10)); err != nil {
				c.Logger.Warn("sending a long list broke off", "path", c.Request.URL.Path, "error", err)
				panic(http.ErrAbortHandler)
			}

			return nil
		})
	}
}

func (l LongList[D]) writeAllPages(out *bufio.Writer) (err error) {
	encoder := json.NewEncoder(out)
	total := 0

	_, _ = out.WriteString(`{"items":[`) // later writes return the error
	for page := l.List; ; {
		for _, item := range page.Items {
			if total > 0 {
				_ = out.WriteByte(',')
			}
			if err := encoder.Encode(item); err != nil {
				return err
			}

			total++
		}

		if page.Next == "" {
			fmt.Fprintf(out, "],\"total\":%d}\n", total)
			return out.Flush()
		}

		if page, err = l.NextPage(page.Next); err != nil {
			return err
		}
	}
}
