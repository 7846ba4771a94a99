package conformance

import (
	"strconv"

	configurator "configurator.dev/sdk"
)

// Summarizes a result.
func summarize(result *configurator.RequestResult) object {
	objects := []configurator.JSON{}
	if returned, err := result.Objects(); err == nil {
		objects = returned
	}
	summary := object{
		"name":        result.RequestName,
		"declarative": result.Declarative,
		"objects":     objects,
		"error":       nil,
		"response":    nil,
		"created":     string(result.Created),
		"finished":    nil,
	}
	if result.Finished != "" {
		summary["finished"] = string(result.Finished)
	}
	if failure := result.Error; failure != nil {
		summary["error"] = object{
			"kind":      failure.Kind.String(),
			"message":   failure.Message,
			"retryable": failure.Retryable,
			"status":    failure.Status,
		}
	}
	if response := result.HTTPResponse; response != nil {
		// Header names are in lower case, so this lookup finds nothing.
		var kind any
		if found := response.Header("Content-Type"); found != "" {
			kind = found
		}
		summary["response"] = object{"status": response.Status, "type": kind, "body": string(response.Body)}
	}
	return summary
}

// Reports each result in order, whether the required result `wanted` was found, and that `absent` is missing.
func results(input *configurator.Input) (*configurator.Output, error) {
	all := list{}
	for _, entry := range input.Results {
		for i := range entry.Results {
			all = append(all, summarize(&entry.Results[i]))
		}
	}
	wanted, err := input.Result("wanted")
	if err != nil {
		return nil, err
	}
	found, err := wanted.Found()
	if err != nil {
		return nil, err
	}
	return configurator.NewOutput().
		Pass("all", all).
		Pass("found", found != "").
		Pass("absent", input.ResultOpt("absent") != nil), nil
}

func names(group []configurator.RequestResult) []string {
	names := []string{}
	for _, one := range group {
		names = append(names, one.RequestName)
	}
	return names
}

func groups(input *configurator.Input) (*configurator.Output, error) {
	pods, err := input.Group("pods")
	if err != nil {
		return nil, err
	}
	failed := 0
	for _, one := range pods {
		if one.Error != nil {
			failed++
		}
	}
	return configurator.NewOutput().
		Pass("pods", names(pods)).
		Pass("failed", failed).
		Pass("none", names(input.GroupOpt("none"))), nil
}

// Reads the result `asked`, the group `asked`, or the watch event, depending on the parameter `read`.
func reads(input *configurator.Input) (*configurator.Output, error) {
	how, err := parameter(input, "read")
	if err != nil {
		return nil, err
	}
	var read any
	switch how {
	case "group":
		group, err := input.Group("asked")
		if err != nil {
			return nil, err
		}
		read = names(group)
	case "answers":
		read = names(input.Answers("asked"))
	case "event":
		read = input.Event().String()
	default:
		result, err := input.Result("asked")
		if err != nil {
			return nil, err
		}
		if read, err = readResult(result, how); err != nil {
			return nil, err
		}
	}
	return configurator.NewOutput().Pass("read", read), nil
}

func readResult(result *configurator.RequestResult, how string) (read any, err error) {
	switch how {
	case "succeeded":
		return true, result.Succeeded()
	case "object":
		err = result.Object(&read)
		return read, err
	case "objects":
		return result.Objects()
	default:
		response, err := result.Response()
		if err == nil {
			err = response.Read(&read)
		}
		return read, err
	}
}

// Reads one argument, and passes on another unchanged.
func arguments(input *configurator.Input) (*configurator.Output, error) {
	var count uint64
	if err := input.Arg("count", &count); err != nil {
		return nil, err
	}
	return configurator.NewOutput().Pass("count", count+1).Pass("raw", input.ArgJSON("raw")), nil
}

func context(input *configurator.Input) (*configurator.Output, error) {
	context := input.Context
	var detail any
	switch context.Cause.Kind {
	case configurator.CauseSignal:
		detail = object{"name": context.Cause.Signal.Name, "data": context.Cause.Signal.Data}
	case configurator.CauseChanged:
		key := context.Cause.Changed
		detail = []string{key.Group, key.Version, key.Plural, key.Namespace, key.Name}
	}
	return &configurator.Output{Data: object{
		"configurator": context.Configurator,
		"phase":        context.Phase,
		"node":         context.Node,
		"entry":        context.Entry,
		"attempt":      context.Attempt,
		"cause":        context.Cause.Kind.String(),
		"detail":       detail,
		"now":          string(context.Now),
		"seed":         strconv.FormatUint(context.Seed, 10),
		"runId":        context.RunID,
		"parameters":   context.Parameters,
	}}, nil
}

// Increments its counter. Reports its last failure, the result of `ask`, and the step that the parameter `step` names.
func state(input *configurator.Input) (*configurator.Output, error) {
	var notes struct{ Count uint64 }
	if _, err := input.Notes(&notes); err != nil {
		return nil, err
	}
	summary := object{}
	if last := input.Last; last != nil {
		summary["failed"], summary["fatal"], summary["error"] = last.Failed, last.Fatal, nil
		if last.Error != nil {
			summary["error"] = last.Error.Message
		}
	}
	var answer any
	if result := input.Answer("ask"); result != nil {
		if err := result.Object(&answer); err != nil {
			return nil, err
		}
	}
	path, err := parameter(input, "step")
	if err != nil {
		return nil, err
	}
	var step any
	if err := input.OutputOf(path, &step); err != nil {
		return nil, err
	}
	return &configurator.Output{
		Data:     object{"count": notes.Count + 1},
		Output:   object{"answer": answer, "step": step},
		Details:  summary,
		Progress: &configurator.Progress{Percent: 50, Message: "half"},
		Outcome:  configurator.Again{},
	}, nil
}
