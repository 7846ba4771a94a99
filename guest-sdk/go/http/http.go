// Package http makes requests to HTTP endpoints. A write fails unless the server responds with 2xx, a POST with 303, or a DELETE with 404
// or 410. A read returns any status. The host does not follow redirects. It refuses non-public addresses unless its operator lists the name.
//
//	http.Post("https://hooks.example.com/deployed",
//		http.Header("content-type", "application/json"), http.Body([]byte(`{"app":"web"}`)))
package http

import configurator "configurator.dev/sdk"

// Option sets a part of a request other than its method and URL.
type Option func(*configurator.HTTPOperation)

// Header adds a header. `host` is refused, because the URL determines it. `content-length` must match the body.
func Header(name, value string) Option {
	return func(o *configurator.HTTPOperation) { o.Headers = append(o.Headers, [2]string{name, value}) }
}

// Body sets the request body.
func Body(body []byte) Option { return func(o *configurator.HTTPOperation) { o.Body = body } }

// OnlyReads marks a request that changes nothing, such as a query by POST.
func OnlyReads() Option { return Header("configurator-repeatable", "read") }

// Repeatable marks a write that may take effect twice. It gets no key, and a retry sends it again.
func Repeatable() Option { return Header("configurator-repeatable", "true") }

// Writes marks a GET that changes something. The host then guards it like a POST.
func Writes() Option { return Header("configurator-repeatable", "false") }

// Get creates a GET request.
func Get(url string, options ...Option) configurator.Operation { return New("GET", url, options...) }

// Post creates a POST request.
func Post(url string, options ...Option) configurator.Operation { return New("POST", url, options...) }

// New creates a request with any method, written in upper case. The URL must not contain credentials. Its hostname must be in canonical
// form.
//
// The host adds an Idempotency-Key header unless the request has one. The key is the same on every attempt, even after the host restarts.
func New(method, url string, options ...Option) configurator.Operation {
	operation := configurator.HTTPOperation{Method: method, URL: url}
	for _, option := range options {
		option(&operation)
	}
	return operation
}

// Follow returns the URL that requests a link through a named endpoint. A relative link must come from a response's Link. The host
// refuses it unless it is at or below the endpoint's base URL.
func Follow(endpoint, link string) string { return "endpoint://" + endpoint + "@" + link }
