// Package web serves the box office's seat map, a single page that calls the grains over HTTP.
package web

import (
	"embed"
	"net/http"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

//go:embed index.html
var page embed.FS

// Routes adds the page to mux.
func Routes(mux *http.ServeMux, _ *cluster.Cluster) { mux.Handle("GET /{$}", http.FileServerFS(page)) }
