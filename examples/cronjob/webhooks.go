package cronjob

import (
	"cmp"

	"configurator.dev/sdk/webhook"
	batchv1 "k8s.io/api/batch/v1"

	v2 "example.com/cronjob/api/v2"
)

func setDefaults(cronJob *v2.CronJob, _ *webhook.Request) error {
	cronJob.Spec = withDefaults(cronJob.Spec)
	return nil
}

func withDefaults(spec v2.Spec) v2.Spec {
	spec.Schedule.TimeZone = cmp.Or(spec.Schedule.TimeZone, "UTC")
	spec.ConcurrencyPolicy = cmp.Or(spec.ConcurrencyPolicy, batchv1.AllowConcurrent)
	spec.StartingDeadlineSeconds = cmp.Or(spec.StartingDeadlineSeconds, 3600)
	spec.HistoryLimit = cmp.Or(spec.HistoryLimit, new(3))
	spec.JobTemplate.Spec.Template.Spec.RestartPolicy = cmp.Or(spec.JobTemplate.Spec.Template.Spec.RestartPolicy, "OnFailure")
	return spec
}

func validate(cronJob, _ *v2.CronJob, request *webhook.Request) error {
	if len(cronJob.Name) > 52 {
		return webhook.Deny("metadata.name must have at most 52 characters, because the name of a Job adds 11")
	}
	if _, _, err := dueTime(cronJob, request.Input.Context.Now); err != nil {
		return webhook.Deny("%v", err)
	}
	return nil
}

// convert moves only the fields that differ. They may be missing, because server-side apply also converts parts of objects.
func convert(cronJob map[string]any, apiVersion string) error {
	spec, _ := cronJob["spec"].(map[string]any)
	if apiVersion == "batch.example.com/v1" {
		schedule, _ := spec["schedule"].(map[string]any)
		delete(spec, "schedule")
		move(schedule, "cron", spec, "schedule")
		move(schedule, "timeZone", spec, "timeZone")
		return nil
	}
	schedule := map[string]any{}
	move(spec, "schedule", schedule, "cron")
	move(spec, "timeZone", schedule, "timeZone")
	if len(schedule) > 0 {
		spec["schedule"] = schedule
	}
	return nil
}

func move(source map[string]any, from string, target map[string]any, to string) {
	if value, exists := source[from]; exists {
		delete(source, from)
		target[to] = value
	}
}
