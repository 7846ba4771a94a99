package configurator

import (
	"fmt"
	"strings"
)

// Handler is a handler function, with the name by which a Configurator's phases call it.
type Handler struct {
	Name string
	// Run is the handler function. It returns an output or an error.
	Run func(*Input) (*Output, error)
	// Description is one sentence for `configurator inspect`.
	Description string
	// View determines how the handler's progress is displayed, in a machine.
	View View
	// Accepts determines whether the handler takes one object (the default), a batch, or both.
	Accepts Accepts
	// ParametersSchema is the JSON Schema of spec.parameters, as a value that [JSONOf] can serialize, or nil. `configurator inspect` shows
	// it. The host does not validate the parameters against it, so the handler must.
	ParametersSchema any
	// Capabilities declares the maximum capabilities that the handler needs, in the form of the Configurator's spec.capabilities. It is a
	// value that [JSONOf] can serialize, or nil to declare nothing. The host refuses to run the module if a Configurator grants less.
	Capabilities any
}

// ModuleFeatures returns the features that the module declares to the host. Only generated code calls it.
func (Handler) ModuleFeatures() string { return "fresh-random triggers last-tick" }

// View determines how a handler's progress is displayed.
type View uint8

// The views of a handler.
const (
	ViewNone View = iota
	ViewCheckList
	ViewObjectDetail
)

// Accepts is the kind of input that a handler takes.
type Accepts uint8

// The kinds of input that a handler can take.
const (
	AcceptsOne Accepts = iota
	AcceptsBatch
	AcceptsEither
)

var registered []Handler

// Register adds handlers to the module. Call it from init. It panics if a name is empty or already registered.
func Register(handlers ...Handler) {
	for _, handler := range handlers {
		if handler.Name == "" || handler.Run == nil {
			panic(fmt.Sprintf("handler %q needs a name and a function", handler.Name))
		}
		if handlerOf(handler.Name) != nil {
			panic(fmt.Sprintf("two handlers have the name %q", handler.Name))
		}
		registered = append(registered, handler)
	}
}

// Handlers returns the handlers of the module, in the order of registration.
func Handlers() []Handler { return registered }

// Call calls the handler with this name, as the host does.
func Call(name string, input *Input) (*Output, error) {
	handler := handlerOf(name)
	if handler == nil {
		known := make([]string, 0, len(registered))
		for _, one := range registered {
			known = append(known, one.Name)
		}
		return nil, Fatal(fmt.Sprintf("this module has no handler `%s`; it has: %s", name, strings.Join(known, ", ")))
	}
	if handler.Accepts == AcceptsOne && input.IsBatch {
		return nil, Fatal(fmt.Sprintf("handler `%s` takes one object, and got a batch: remove `chain.batch` from the Configurator", name))
	}
	if handler.Accepts == AcceptsBatch && !input.IsBatch {
		return nil, Fatal(fmt.Sprintf("handler `%s` takes a batch, and got one object: add `chain.batch` to the Configurator", name))
	}
	output, err := handler.Run(takeTriggers(input))
	if err == nil && output == nil {
		return nil, Fatal(fmt.Sprintf("handler `%s` returned neither an output nor an error", name))
	}
	return output, err
}

func handlerOf(name string) *Handler {
	for i := range registered {
		if registered[i].Name == name {
			return &registered[i]
		}
	}
	return nil
}
