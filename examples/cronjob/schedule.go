package cronjob

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	configurator "configurator.dev/sdk"
	"github.com/robfig/cron/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	v2 "example.com/cronjob/api/v2"
)

// dueTime returns the newest scheduled time that still needs a Job, or zero. It also returns the delay until the next scheduled time.
func dueTime(cronJob *v2.CronJob, at configurator.Timestamp) (due metav1.Time, wait time.Duration, err error) {
	now, err := at.Time()
	if err != nil {
		return due, 0, err
	}
	schedule, err := cron.ParseStandard("CRON_TZ=" + cronJob.Spec.Schedule.TimeZone + " " + cronJob.Spec.Schedule.Cron)
	if err != nil {
		return due, 0, fmt.Errorf("spec.schedule: %w", err)
	}
	last := cmp.Or(cronJob.Status.LastScheduleTime, &cronJob.CreationTimestamp).Time
	deadline := now.Add(-time.Duration(cronJob.Spec.StartingDeadlineSeconds) * time.Second)
	for next := schedule.Next(slices.MaxFunc([]time.Time{last, deadline}, time.Time.Compare)); !next.IsZero(); next = schedule.Next(next) {
		if next.After(now) {
			return due, next.Sub(now), nil
		}
		due.Time = next
	}
	return due, 0, fmt.Errorf("spec.schedule: %q matches no date", cronJob.Spec.Schedule.Cron)
}
