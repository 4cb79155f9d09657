package rest

import (
	"context"
	"io"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"bcm/api/openapi"
)

// Download binds a handler that takes a body and answers with a file.
func Download[I any](name string, h func(c *Call, in *I) (func(io.Writer) error, error)) Binder {
	return func(a *API, r Route) {
		r.Download = true
		op := a.Operation(r, http.StatusOK)
		op.Responses["200"] = &huma.Response{Description: r.Summary, Content: openapi.Content(BinaryType)}
		huma.Register(a.Huma, op, func(ctx context.Context, in *Body[I]) (*huma.StreamResponse, error) {
			c := CallOf(ctx)
			write, err := h(c, &in.Body)
			if err != nil {
				return nil, c.HumaError(err)
			}

			return &huma.StreamResponse{Body: func(out huma.Context) {
				out.SetHeader("Content-Disposition", `attachment; filename="`+name+`"`)
				out.SetHeader("Content-Type", BinaryType)
				out.SetStatus(http.StatusOK)

				if err := write(out.BodyWriter()); err != nil {
					c.Logger.Warn("sending a file broke off", "file", name, "error", err)
					panic(http.ErrAbortHandler)
				}
			}}, nil
		})
	}
}
