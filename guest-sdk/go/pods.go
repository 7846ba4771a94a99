package configurator

import (
	"encoding/base64"
	"unicode/utf8"
)

// Exec runs a program in a Pod, without a shell. It is a write, and needs a rule in capabilities.exec.
type Exec struct {
	// Container is optional for a Pod with one container.
	Namespace, Pod, Container string
	// Command is the program and its arguments.
	Command []string
	// Stdin is the standard input. Pass secrets here, because the API server logs the arguments.
	Stdin []byte
	// NoCheck accepts every exit code. By default, a code other than 0 fails the request.
	NoCheck bool
	// LimitBytes is the most bytes to keep of each output stream. With zero, a standard output above 1 MiB fails the request.
	LimitBytes int
	// Binary keeps the exact bytes of the standard output.
	Binary bool
	// Repeatable lets the host run the command again if its outcome is unknown.
	Repeatable bool
	// OnlyReads marks a command that changes nothing, which is repeatable too.
	OnlyReads bool
}

// ExecOutput is the result of a command.
type ExecOutput struct {
	ExitCode int
	// Stdout and Stderr have U+FFFD in place of invalid UTF-8. With Binary, Stdout has the exact bytes.
	Stdout, Stderr string
	// Truncated is true if the limit has cut a stream.
	Truncated bool
}

// Operation returns the operation for a [Request].
func (e Exec) Operation() Operation {
	body := map[string]any{"command": append([]string{}, e.Command...)}
	setOption(body, "container", e.Container)
	setOption(body, "limitBytes", e.LimitBytes)
	setOption(body, "binary", e.Binary)
	setOption(body, "repeatable", e.Repeatable)
	if e.OnlyReads {
		body["writes"] = false
	}
	if e.NoCheck {
		body["check"] = false
	}
	if !utf8.Valid(e.Stdin) {
		body["stdinBase64"] = base64.StdEncoding.EncodeToString(e.Stdin)
	} else if e.Stdin != nil {
		body["stdin"] = string(e.Stdin)
	}
	return ExtensionOperation{Extension: "configurator.dev/exec", Verb: "create", Target: e.Namespace + "/" + e.Pod, Body: body}
}

// Exec runs a command with [Cluster.Send]. The name must stand for the same command in every round. For a timeout, use
// [Cluster.SendRequest] and [RequestResult.ExecOutput].
func (c *Cluster) Exec(name string, exec Exec) (ExecOutput, error) {
	result, err := c.Send(name, exec.Operation())
	if err != nil {
		return ExecOutput{}, err
	}
	return result.ExecOutput()
}

// ExecOutput reads the result of an [Exec]. It fails like [RequestResult.Object].
func (r *RequestResult) ExecOutput() (ExecOutput, error) {
	var found struct {
		ExecOutput
		StdoutBase64 []byte
	}
	err := r.Object(&found)
	found.Stdout += string(found.StdoutBase64)
	return found.ExecOutput, err
}

// Logs reads the log of a container. It needs get on pods/log.
type Logs struct {
	// Container is optional for a Pod with one container.
	Namespace, Pod, Container string
	// TailLines, LimitBytes and SinceSeconds restrict the log. Zero selects the host's default.
	TailLines, LimitBytes, SinceSeconds int
	// Previous reads the log before the container's last restart.
	Previous bool
}

// ContainerLog is the log of a container.
type ContainerLog struct {
	Text string `json:"log"`
	// Truncated is true if the limit has cut the log.
	Truncated bool
}

// Operation returns the operation for a [Request].
func (l Logs) Operation() Operation {
	body := map[string]any{}
	setOption(body, "container", l.Container)
	setOption(body, "tailLines", l.TailLines)
	setOption(body, "limitBytes", l.LimitBytes)
	setOption(body, "sinceSeconds", l.SinceSeconds)
	setOption(body, "previous", l.Previous)
	read := KubernetesOperation{Version: "v1", Plural: "pods", Kind: "Pod", Namespace: l.Namespace, Name: l.Pod, Subresource: "log"}
	if len(body) > 0 {
		read.Body = body
	}
	return read
}

// Logs returns the log of a container, and reports whether the Pod exists.
func (c *Cluster) Logs(logs Logs) (log ContainerLog, found bool, err error) {
	found, err = c.Get(logs.Operation(), &log)
	return log, found, err
}

// Log reads the result of [Logs]. It fails like [RequestResult.Object].
func (r *RequestResult) Log() (log ContainerLog, err error) {
	err = r.Object(&log)
	return log, err
}

func setOption[T comparable](body map[string]any, name string, value T) {
	var unset T
	if value != unset {
		body[name] = value
	}
}
