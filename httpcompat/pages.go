package httpcompat

import (
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/console"
)

// consoleRoute serves the files of the console. It is not part of the API: everybody may have the
// files, which show nothing before somebody has signed in.
var consoleRoute = route{operation: "console", group: unlimited, envelope: bare, method: "GET", path: consolePath, handle: serveConsole}

const consolePath = "/console/"

// consoleFile returns the name of the requested file. Outside consolePath it returns the path.
func consoleFile(r *request) (name string, inside bool) {
	return strings.CutPrefix(strings.TrimPrefix(string(r.http.URI().PathOriginal()), r.env.options.Prefix), consolePath)
}

// isConsolePage reports whether a request is for a file of the console, or is redirected there. At
// / only browsers are.
func isConsolePage(r *request) bool {
	if !r.http.IsGet() && !r.http.IsHead() {
		return false
	}
	name, inside := consoleFile(r)
	if inside {
		_, found := r.env.pages[name]
		return found
	}
	return name == "/console" || name == "/" && strings.Contains(r.header(fasthttp.HeaderAccept), "text/html")
}

// serveConsole serves the requests of isConsolePage.
func serveConsole(r *request) (response, error) {
	name, inside := consoleFile(r)
	if !inside {
		return response{status: fasthttp.StatusFound, headers: []headerField{
			{fasthttp.HeaderLocation, "console/"}, // also under a prefix, and behind a proxy
			{fasthttp.HeaderVary, fasthttp.HeaderAccept},
		}}, nil
	}
	file, caching := r.env.pages[name], "no-cache"
	if file.Lasting {
		caching = "public, max-age=31536000, immutable"
	}
	// The native port may open after the handler was made.
	if port := r.env.options.Ports.NativePort(); name == "" && port != "" {
		file.Body = console.WithNative(file.Body, port, r.env.options.TLS != nil)
	}
	return response{text: file.Body, headers: []headerField{
		{fasthttp.HeaderContentType, file.Type},
		{fasthttp.HeaderContentSecurityPolicy, console.Policy},
		{fasthttp.HeaderReferrerPolicy, "no-referrer"},
		{fasthttp.HeaderCacheControl, caching},
	}}, nil
}
