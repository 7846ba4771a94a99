package webhook

import (
	"errors"
	"fmt"
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
)

type app struct {
	Size int `json:"size"`
}

func TestOutputs(t *testing.T) {
	validate := Validator(func(object, old *app, request *Request) error {
		if old == nil {
			return nil
		}
		request.Warn(request.UserInfo.Username)
		return fmt.Errorf("size: %w", Deny("%d is not %d", object.Size, old.Size))
	})
	afterDenial := func(next func(*Request) error) Run {
		return Defaulter(func(_ *app, r *Request) error { r.DenyField("size", "no"); return next(r) })
	}
	const causes = `{"causes":[{"field":"size","message":"no"}]`
	for _, test := range []struct {
		run           Run
		request, want configurator.JSON
	}{
		{validate, `{"oldObject":null}`, `{}`},
		{validate, `{"oldObject":{"size":2},"userInfo":{"username":"u"}}`, `{"denied":"size: 1 is not 2","warnings":["u"]}`},
		{Defaulter(func(object *app, _ *Request) error { object.Size++; return nil }), `{}`, `{"base":{"size":1},"object":{"size":2}}`},
		{Defaulter(func(*app, *Request) error { return errors.New("failure") }), `{}`, `failure`},
		{Validator(func(_, _ *app, r *Request) error { r.DenyField("size", "no %s", r.SubResource); return nil }), `{"subResource":"scale"}`, `{"causes":[{"field":"size","message":"no scale"}]}`},
		{afterDenial(func(*Request) error { return errors.New("failure") }), `{}`, causes + `,"error":"failure"}`},
		{afterDenial(func(*Request) error { panic("typo") }), `{}`, causes + `,"error":"panic: typo"}`},
		{afterDenial(func(r *Request) error { _, _, err := r.Cluster.Config("limit"); return err }), `{}`, causes + `}`},
		{Converter(func(object map[string]any, to string) error { object["to"] = to; return nil }), `{"desiredAPIVersion":"v2"}`, `{"object":{"size":1,"to":"v2"}}`},
	} {
		input := configuratortest.Input(app{1})
		input.Args = []configurator.Named{{Name: argument, JSON: test.request}}
		output, err := test.run(input)
		got := configurator.JSON(fmt.Sprint(err))
		if err == nil {
			got = configuratortest.JSON(output.Output)
		}
		if got != test.want {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}

func TestAnIgnoredSuspensionAllowsNothing(t *testing.T) {
	input := configuratortest.Input(app{1})
	input.Args = []configurator.Named{{Name: argument, JSON: `{}`}}
	output, err := Validator(func(_, _ *app, request *Request) error {
		_, _, _ = request.Cluster.Config("limit")
		return nil
	})(input)
	if err != nil || output.Output != nil || len(output.Reads) != 1 {
		t.Errorf("got %+v, %v", output, err)
	}
}
