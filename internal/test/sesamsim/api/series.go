package api

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strconv"
)

// Series is an element of a list that stands for many numbered objects. It is encoded once and
// then copied, so that a long list takes little time and memory.
type Series struct {
	Object       map[string]any // its strings may contain a [Counter]
	First, Count int
}

const counterMark = "\uE000" // a character for private use

// Counter returns the placeholder for an object's number in a [Series], divided by step (1 to 9).
// The number has five digits.
func Counter(step int) string { return counterMark + strconv.Itoa(step) }

func isSeries(v any) bool {
	_, ok := v.(Series)
	return ok
}

// streamList returns the response with a list that contains a [Series].
func streamList(list []any) Reply {
	return Reply{
		Status:      http.StatusOK,
		ContentType: "application/json",
		Body:        []byte("["),
		rest: func(w io.Writer) error {
			out := bufio.NewWriterSize(w, 64<<10)
			for i, v := range list {
				if err := writeElement(out, v, i == 0); err != nil {
					return err
				}
			}

			if err := out.WriteByte(']'); err != nil {
				return err
			}

			return out.Flush()
		},
	}
}

// writeElement writes one element of a list, or all objects of a [Series].
func writeElement(w io.Writer, v any, first bool) error {
	series, ok := v.(Series)
	if ok {
		v = series.Object
	}

	text, err := JSON(v)
	if err != nil {
		return err
	}

	pieces := [][]byte{text}
	if ok {
		pieces = bytes.Split(text, []byte(counterMark))
	}

	var line []byte
	for i := range max(1, series.Count) {
		line = line[:0]
		if i > 0 || !first {
			line = append(line, ',')
		}

		line = append(line, pieces[0]...)
		for _, piece := range pieces[1:] {
			step := max(1, int(piece[0]-'0'))
			line = append(fmt.Appendf(line, "%05d", (series.First+i)/step), piece[1:]...)
		}

		if _, err := w.Write(line); err != nil {
			return err
		}
	}

	return nil
}
