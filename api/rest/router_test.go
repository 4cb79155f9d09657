package rest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/gin-gonic/gin"

	"bcm/api/openapi"
)

func TestRouter(t *testing.T) {
	router := newRouter()
	echo := func(g *gin.Context) { g.String(http.StatusOK, "%s %v", g.FullPath(), g.Params) }

	for _, r := range []Route{
		Get("/v1/nodes", openapi.Anyone, "", "", nil),
		Get("/v1/nodes/{node}", openapi.Anyone, "", "", nil),
		Delete("/v1/nodes/{node}", openapi.Anyone, "", "", nil),
		Post("/v1/nodes/probe", openapi.Anyone, "", "", nil),
		Post("/v1/nodes/{node}/drain", openapi.Anyone, "", "", nil),
		Get("/v1/events/{event}", openapi.Anyone, "", "", nil),
		Get("/v1/events/verify", openapi.Anyone, "", "", nil),
		Get("/v1/stream", openapi.Anyone, "", "", nil).Streaming(),
		ProxyRoute("/v1/nodes/{node}/proxy/{path}", openapi.Anyone, "", "", nil),
	} {
		router.Match(r.Methods(), routerPath(r.Path), echo)
	}

	for request, want := range map[string]string{
		"GET /v1/nodes":                  "/v1/nodes []",
		"HEAD /v1/nodes/a":               "/v1/nodes/:node [{node a}]",
		"GET /v1/nodes/..":               "/v1/nodes/:node [{node ..}]",
		"GET /v1/nodes/probe":            "/v1/nodes/:node [{node probe}]",
		"GET /v1/events/verify":          "/v1/events/verify []",
		"POST /v1/nodes/probe/drain":     "/v1/nodes/:node/drain [{node probe}]",
		"POST /v1/nodes//drain":          "/v1/nodes/:node/drain [{node }]",
		"PUT /v1/nodes/a/proxy/":         "/v1/nodes/:node/proxy/*path [{node a} {path /}]",
		"GET /v1/nodes/a/proxy/b//../c/": "/v1/nodes/:node/proxy/*path [{node a} {path /b//../c/}]",
		"PUT /v1/nodes/probe":            "allowed: [GET HEAD DELETE POST]",
		"BREW /v1/nodes":                 "allowed: [GET HEAD]",
		"HEAD /v1/stream":                "allowed: [GET]",
		"GET /v1/nodes/":                 "allowed: []",
		"GET /v1/nodes/a/":               "allowed: []",
		"GET /v1/nodes/a/proxy":          "allowed: []",
		"GET //v1/nodes":                 "allowed: []",
		"GET /":                          "allowed: []",
		"OPTIONS *":                      "allowed: []",
		"CONNECT ":                       "allowed: []",
	} {
		method, path, _ := strings.Cut(request, " ")
		w := httptest.NewRecorder()
		router.ServeHTTP(w, &http.Request{Method: method, URL: &url.URL{Path: path}})

		got := w.Body.String()
		if w.Code != http.StatusOK {
			got = fmt.Sprint("allowed: ", strings.Fields(strings.ReplaceAll(w.Header().Get("Allow"), ",", "")))
		}

		if got != want {
			t.Errorf("%s: got %q, want %q", request, got, want)
		}
	}
}
