// Package webhook turns functions into handlers for spec.webhooks. They default, validate or convert an object, and can only read.
//
//	configurator.Handler{Name: "validate", Run: webhook.Validator(validate)}
package webhook

import (
	"encoding/json"
	"errors"
	"fmt"

	configurator "configurator.dev/sdk"
)

const argument = "configurator.dev/webhook"

// Run is the function of a handler.
type Run = func(*configurator.Input) (*configurator.Output, error)

// Request describes the write that a handler reviews.
type Request struct {
	// Operation is CREATE, UPDATE or DELETE.
	Operation string `json:"operation"`
	// OldObject is the stored object, or null for a creation.
	OldObject configurator.JSON `json:"oldObject"`
	UserInfo  UserInfo          `json:"userInfo"`
	// DryRun is true if the API server will not store the write.
	DryRun bool `json:"dryRun"`
	// Input has the parameters and the context.
	Input *configurator.Input `json:"-"`
	// Warnings go to the client.
	Warnings []string `json:"-"`
	// SubResource is the subresource that the client writes, such as scale. It is empty for the object itself.
	SubResource string `json:"subResource"`
	// Cluster reads Kubernetes and the stores. In a test, take it from a configuratortest.FakeCluster.
	Cluster *configurator.Cluster `json:"-"`
	// Causes are the fields that the handler has denied.
	Causes []Cause `json:"-"`
}

// Cause is an invalid field.
type Cause struct {
	// Field is a path, such as spec.ports[0].name.
	Field   string `json:"field"`
	Message string `json:"message"`
}

// DenyField denies the write because of a field. The handler continues, so it can report several.
func (r *Request) DenyField(field, format string, args ...any) {
	r.Causes = append(r.Causes, Cause{field, fmt.Sprintf(format, args...)})
}

// UserInfo identifies a client.
type UserInfo struct {
	Username string   `json:"username"`
	Groups   []string `json:"groups"`
}

// Warn adds a warning for the client.
func (r *Request) Warn(message string) { r.Warnings = append(r.Warnings, message) }

// Denial is the error that denies a write. Any other error is a failure, to which failurePolicy applies.
type Denial struct{ Message string }

func (d *Denial) Error() string { return d.Message }

// Deny returns a [Denial] with a formatted message.
func Deny(format string, args ...any) error { return &Denial{fmt.Sprintf(format, args...)} }

// Validator lets a function allow or [Deny] a write. For a creation, old is nil. For a deletion, both arguments are the stored object.
func Validator[T any](validate func(object, old *T, request *Request) error) Run {
	return admit(func(object *T, request *Request, _ *verdict) error {
		var old *T
		if err := request.OldObject.Read(&old); err != nil {
			return err
		}
		return validate(object, old, request)
	})
}

// Defaulter lets a function change an object. Only its changes apply, so fields that T lacks stay.
func Defaulter[T any](setDefaults func(object *T, request *Request) error) Run {
	return admit(func(object *T, request *Request, result *verdict) (err error) {
		if result.Base, err = json.Marshal(object); err != nil {
			return err
		}
		result.Object = object
		return setDefaults(object, request)
	})
}

// Converter lets a function convert an object in place. The host then sets the object's apiVersion. Numbers have the type [json.Number].
func Converter(convert func(object map[string]any, apiVersion string) error) Run {
	return func(input *configurator.Input) (*configurator.Output, error) {
		var object map[string]any
		var request struct{ DesiredAPIVersion string }
		if err := errors.Join(input.Object(&object), input.Arg(argument, &request)); err != nil {
			return nil, err
		}
		if err := convert(object, request.DesiredAPIVersion); err != nil {
			return nil, err
		}
		return &configurator.Output{Output: verdict{Object: object}}, nil
	}
}

type verdict struct {
	Denied   *string         `json:"denied,omitempty"`
	Causes   []Cause         `json:"causes,omitempty"`
	Error    string          `json:"error,omitempty"`
	Warnings []string        `json:"warnings,omitempty"`
	Base     json.RawMessage `json:"base,omitempty"`
	Object   any             `json:"object,omitempty"`
}

func admit[T any](review func(*T, *Request, *verdict) error) Run {
	// Reconciler prepares T while the module initializes.
	configurator.Reconciler[T](nil)
	return func(input *configurator.Input) (*configurator.Output, error) {
		request := Request{OldObject: "null"}
		output, err := configurator.Reconciler(func(object *T, cluster *configurator.Cluster) (*configurator.Output, error) {
			request.Input, request.Cluster = cluster.Input, cluster
			if err := cluster.Input.Arg(argument, &request); err != nil {
				return nil, err
			}
			var result verdict
			switch err := request.guard(func() error { return review(object, &request, &result) }); {
			case errors.As(err, new(*Denial)):
				message := err.Error()
				result = verdict{Denied: &message}
			case err != nil && len(request.Causes) == 0:
				return nil, err
			case err != nil:
				result = verdict{Error: err.Error()}
			case len(request.Causes) > 0:
				result = verdict{}
			}
			result.Warnings, result.Causes = request.Warnings, request.Causes
			return &configurator.Output{Output: result}, nil
		})(input)
		// A suspension carries the causes, because the host does not call again after a failed read.
		if err == nil && output.Output == nil && len(request.Causes) > 0 {
			output.Output = verdict{Causes: request.Causes}
		}
		return output, err
	}
}

// guard turns a panic after a denied field into an error.
func (r *Request) guard(run func() error) (err error) {
	defer func() {
		if len(r.Causes) == 0 {
			return
		}
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v", value)
		}
	}()
	return run()
}
