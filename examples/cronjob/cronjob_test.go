package cronjob

import (
	"strings"
	"testing"
	"time"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
	batchv1 "k8s.io/api/batch/v1"

	v2 "example.com/cronjob/api/v2"
)

func TestADueJobFollowsThePolicy(t *testing.T) {
	const earlier, due = "a-1769842800", "a-1769846400"
	for _, test := range []struct {
		jobs             v2.Jobs
		active, requests string
	}{
		{v2.Jobs{}, earlier, "start"},
		{v2.Jobs{Suspend: true}, earlier, ""},
		{v2.Jobs{StartingDeadlineSeconds: 60}, earlier, ""},
		{v2.Jobs{ConcurrencyPolicy: batchv1.ForbidConcurrent}, earlier, ""},
		{v2.Jobs{ConcurrencyPolicy: batchv1.ReplaceConcurrent}, earlier, "delete-" + earlier + " start"},
		{v2.Jobs{ConcurrencyPolicy: batchv1.ReplaceConcurrent}, due, ""},
	} {
		cronJob := &v2.CronJob{Spec: v2.Spec{Schedule: v2.Schedule{Cron: "@hourly"}, Jobs: test.jobs}}
		cronJob.Namespace, cronJob.Name, cronJob.UID = "shop", "a", "1"
		cluster := (&configuratortest.FakeCluster{Objects: []any{newJob(cronJob, test.active)}}).Cluster()
		cluster.Input.Context.Now = "2026-01-31T08:10:00.000Z"
		output, err := reconcile(cronJob, cluster)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, request := range output.Requests {
			names = append(names, request.Name)
		}
		if strings.Join(names, " ") != test.requests || output.Outcome != (configurator.Again{After: 50 * time.Minute}) {
			t.Errorf("%+v: got %v and %v", test, names, output.Outcome)
		}
	}
}

func TestAConversionLosesNothing(t *testing.T) {
	for _, original := range []configurator.JSON{
		`{}`, `{"spec":{"suspend":true}}`, `{"spec":{"timeZone":"UTC"}}`, `{"spec":{"schedule":"@daily","timeZone":"UTC"}}`,
	} {
		var object map[string]any
		if original.Read(&object) != nil || convert(object, "batch.example.com/v2") != nil || convert(object, "batch.example.com/v1") != nil {
			t.Fatalf("cannot convert %s", original)
		}
		if converted := configuratortest.JSON(object); converted != original {
			t.Errorf("%s became %s", original, converted)
		}
	}
}
