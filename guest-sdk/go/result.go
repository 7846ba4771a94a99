package configurator

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Results holds the results of requests, in the order of the requests.
type Results []ResultEntry

// ResultEntry is the result of a request under its name, or the results of a group under its GroupBy.
type ResultEntry struct {
	Key     string
	IsGroup bool
	// Results holds the results of the group, or the single result.
	Results []RequestResult
}

// RequestResult is the response to a request, or the request's failure.
type RequestResult struct {
	// RequestName names the request or set entry that this result belongs to. It distinguishes the results of a group.
	RequestName string
	// Sink is the server that the request went to.
	Sink RequestSink
	// Declarative is copied from the request.
	Declarative bool
	// QueryObjects holds the documents that the server returned: one for a get or a write, one per item for a list, and none for HTTP. The
	// config store returns {"key", "uid"?, "value"}. The secret store returns {"name", "version", "value"}. An extension defines its own
	// format.
	QueryObjects []JSON
	// Created is the time when the request was created, and Finished is the time when it ended. Finished is empty for a pending declarative
	// request.
	Created, Finished Timestamp
	// Error is the caught failure of the request, or nil.
	Error *RequestError
	// HTTPResponse is the response to an HTTP request, or nil for other requests.
	HTTPResponse *HTTPResponse
}

// RequestSink is the server that a request goes to.
type RequestSink uint8

// The servers that requests go to.
const (
	SinkKubernetes RequestSink = iota
	SinkConfigstore
	SinkSecretstore
	SinkHTTP
	SinkExtension
)

func (s RequestSink) String() string {
	return enumName(s, "kubernetes", "configstore", "secretstore", "http", "extension")
}

// RequestError describes why a request failed.
type RequestError struct {
	// Kind classifies the failure. A newer host gives an older module the closest kind that the module knows.
	Kind      ErrorKind
	Message   string
	Retryable bool
	// Status is the server's HTTP status or gRPC code, or nil if it sent neither.
	Status *uint16
}

// ErrorKind classifies a failure. All sinks use the same kinds.
type ErrorKind uint8

// The kinds of failure.
const (
	// RetryExceedLimit: the request exhausted the retries that its policy allows.
	RetryExceedLimit ErrorKind = iota
	// ResourceGeneric: a failure that fits no other kind. Not retryable.
	ResourceGeneric
	// ResourceNotFound: the server has no such resource. Retryable.
	ResourceNotFound
	// ResourceConflict: another writer changed the resource first. Retryable.
	ResourceConflict
	// ResourceMutation: the server refused or failed to make the change. Retryable.
	ResourceMutation
	// ResourcePermission: the server or the Configurator's capabilities forbid the request. Not retryable.
	ResourcePermission
	// UnsupportedResourceOperation: the sink has no such operation on this resource. Not retryable.
	UnsupportedResourceOperation
	// APIServerUnavailable: the Kubernetes API cannot be reached. Retryable.
	APIServerUnavailable
	// ConfigstoreUnavailable: the config store cannot be reached. Retryable.
	ConfigstoreUnavailable
	// SecretstoreUnavailable: the secret store cannot be reached, or is sealed. Retryable.
	SecretstoreUnavailable
	// HTTPUnavailable: the HTTP endpoint cannot be reached. Retryable.
	HTTPUnavailable
	// ExtensionUnavailable: the server behind an extension of the host cannot be reached. Retryable.
	ExtensionUnavailable
	// OutcomeUnknown: a command or a Once request was sent and its response was lost. Not retryable. A person must decide what to do.
	OutcomeUnknown
	// NotSent: not sent, because an earlier request or a dependency failed. Not retryable by itself.
	NotSent
)

func (k ErrorKind) String() string {
	return enumName(k, "retry-exceed-limit", "resource-generic", "resource-not-found", "resource-conflict", "resource-mutation",
		"resource-permission", "unsupported-resource-operation", "api-server-unavailable", "configstore-unavailable",
		"secretstore-unavailable", "http-unavailable", "extension-unavailable", "outcome-unknown", "not-sent")
}

// Retryable reports whether the contract defines errors of this kind as retryable.
func (k ErrorKind) Retryable() bool {
	switch k {
	case ResourceNotFound, ResourceConflict, ResourceMutation, APIServerUnavailable, ConfigstoreUnavailable, SecretstoreUnavailable,
		HTTPUnavailable, ExtensionUnavailable:
		return true
	}
	return false
}

// HTTPResponse is the response of an HTTP endpoint.
type HTTPResponse struct {
	Status uint16
	// Headers holds lower-case names and their values.
	Headers [][2]string
	Body    []byte
}

// One returns the result of the request with this name. It returns nil if the result is missing or the name refers to a group.
func (r Results) One(requestName string) *RequestResult {
	if entry := r.find(requestName); entry != nil && !entry.IsGroup {
		return entry.one()
	}
	return nil
}

// Group returns the results of all requests with this GroupBy, or no results if no request had it.
func (r Results) Group(groupBy string) []RequestResult {
	if entry := r.find(groupBy); entry != nil && entry.IsGroup {
		return entry.Results
	}
	return nil
}

func (r Results) find(key string) *ResultEntry {
	for i := range r {
		if r[i].Key == key {
			return &r[i]
		}
	}
	return nil
}

func (r Results) keys() []string {
	keys := make([]string, 0, len(r))
	for i := range r {
		keys = append(keys, r[i].Key)
	}
	return keys
}

func (e *ResultEntry) one() *RequestResult {
	if len(e.Results) == 0 {
		return nil
	}
	return &e.Results[0]
}

// Succeeded returns an error with the request's name if the request failed. The error is fatal unless a retry may help.
func (r *RequestResult) Succeeded() error {
	if r.Error == nil {
		return nil
	}
	return &HandlerError{
		Message: fmt.Sprintf("the request `%s` failed: %s", r.RequestName, r.Error.Message),
		Fatal:   !r.Error.Retryable,
	}
}

// Object parses the first document of the response. It returns an error if the request failed or the response has no document. If the
// object may be absent, use [RequestResult.Found].
//
// It also returns an error if the host has withheld the content, because no rule grants get. A struct with only the identity and the version
// is always readable.
func (r *RequestResult) Object(into any) error {
	text, err := r.first(into)
	if err != nil {
		return err
	}
	return text.read(into, "the result `"+r.RequestName+"`")
}

// ObjectJSON returns the first document of the response. It fails like [RequestResult.Object].
func (r *RequestResult) ObjectJSON() (JSON, error) { return r.first(nil) }

func (r *RequestResult) first(reader any) (JSON, error) {
	if err := r.Succeeded(); err != nil {
		return "", err
	}
	if len(r.QueryObjects) == 0 {
		return "", Fatal(fmt.Sprintf("the result `%s` has no object", r.RequestName))
	}
	return r.QueryObjects[0], r.checkWithheld(r.QueryObjects[0], reader)
}

// Objects returns all documents of the response, one per item of a list. It returns an error if the request failed.
func (r *RequestResult) Objects() ([]JSON, error) {
	if err := r.Succeeded(); err != nil {
		return nil, err
	}
	// A transaction may mix values with deletions, which have none.
	if len(r.QueryObjects) == 1 {
		return r.QueryObjects, r.checkWithheld(r.QueryObjects[0], nil)
	}
	return r.QueryObjects, nil
}

// Found returns the first document of a get, or an empty document if the object does not exist. Use it for requests with OnErrorCatch whose
// target may be absent. Any other failure is an error.
func (r *RequestResult) Found() (JSON, error) {
	if r.Error != nil && r.Error.Kind == ResourceNotFound {
		return "", nil
	}
	if err := r.Succeeded(); err != nil {
		return "", err
	}
	if len(r.QueryObjects) == 0 {
		return "", nil
	}
	return r.QueryObjects[0], nil
}

// Response returns the HTTP response, also that of a refused write whose error you catch. Without one, it returns an error.
func (r *RequestResult) Response() (*HTTPResponse, error) {
	if r != nil && r.HTTPResponse != nil {
		return r.HTTPResponse, nil
	}
	if err := r.Succeeded(); err != nil {
		return nil, err
	}
	return nil, Fatal(fmt.Sprintf("the result `%s` is not the result of an HTTP request", r.RequestName))
}

// Header returns the value of the header with this name in any case, or an empty string if it is missing.
func (r *HTTPResponse) Header(name string) string {
	for _, header := range r.Headers {
		if strings.EqualFold(header[0], name) {
			return header[1]
		}
	}
	return ""
}

// Read parses the body, like [JSON.Read]. A body that does not fit is a fatal error, unless the status is 408, 429 or 5xx.
func (r *HTTPResponse) Read(into any) error {
	err := r.read(into)
	if err != nil && (r.Status == 408 || r.Status == 429 || r.Status >= 500) {
		return Retry(fmt.Sprintf("the endpoint responded with the status %d, and without the expected JSON", r.Status))
	}
	return err
}

func (r *HTTPResponse) read(into any) error {
	if !utf8.Valid(r.Body) || !json.Valid(r.Body) {
		return Fatal("the response body is not valid JSON")
	}
	return JSON(r.Body).read(into, "the response body")
}
