// Package cronjob starts Jobs on a schedule.
package cronjob

//go:generate sh -c "go run sigs.k8s.io/controller-tools/cmd/controller-gen@v0.23.0 crd paths=./api/... output:stdout >definition.yaml"
//go:generate sh -c "configurator conversions placeholder >>definition.yaml"

import (
	"fmt"
	"slices"
	"strings"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
	"configurator.dev/sdk/webhook"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	v2 "example.com/cronjob/api/v2"
)

// ownerLabel holds the uid of a Job's CronJob.
const ownerLabel = "batch.example.com/owner"

func init() {
	configurator.Register(
		configurator.Handler{Name: "reconcile", Run: configurator.Reconciler(reconcile)},
		configurator.Handler{Name: "default", Run: webhook.Defaulter(setDefaults)},
		configurator.Handler{Name: "validate", Run: webhook.Validator(validate)},
		configurator.Handler{Name: "convert", Run: webhook.Converter(convert)},
	)
}

func reconcile(cronJob *v2.CronJob, cluster *configurator.Cluster) (*configurator.Output, error) {
	var jobs, active, finished []batchv1.Job
	if err := cluster.List(kubernetes.Job.List(cronJob.Namespace, kubernetes.Labels(ownerLabel+"="+string(cronJob.UID))), &jobs); err != nil {
		return nil, err
	}
	// An object in kube-system has passed no webhook.
	cronJob.Spec = withDefaults(cronJob.Spec)
	due, wait, err := dueTime(cronJob, cluster.Input.Context.Now)
	if err != nil {
		return nil, configurator.Fatal(err.Error())
	}
	// Names end with the scheduled time.
	slices.SortFunc(jobs, func(a, b batchv1.Job) int { return strings.Compare(a.Name, b.Name) })
	name, spec, status := fmt.Sprintf("%s-%d", cronJob.Name, due.Unix()), cronJob.Spec, cronJob.Status
	for _, job := range jobs {
		if job.Name == name {
			// An earlier run has started the Job, but its status is missing.
			status.LastScheduleTime, due = new(due), metav1.Time{}
		}
		if slices.ContainsFunc(job.Status.Conditions, isFinal) {
			finished = append(finished, job)
		} else {
			active = append(active, job)
		}
	}
	output := remove(configurator.NewOutput(), finished[:max(0, len(finished)-*spec.HistoryLimit)])
	status.Active = len(active)
	if !due.IsZero() && !spec.Suspend && (spec.ConcurrencyPolicy != batchv1.ForbidConcurrent || len(active) == 0) {
		if spec.ConcurrencyPolicy == batchv1.ReplaceConcurrent {
			output, active = remove(output, active), nil
		}
		output.Request(configurator.Request{Name: "start", Operation: kubernetes.Job.Create(cronJob.Namespace, name, newJob(cronJob, name))})
		status = v2.Status{Active: len(active) + 1, LastScheduleTime: &due}
	}
	return output.Status(status).End(configurator.Again{After: wait}), nil
}

func isFinal(condition batchv1.JobCondition) bool {
	return condition.Status == "True" && (condition.Type == batchv1.JobComplete || condition.Type == batchv1.JobFailed)
}

func newJob(cronJob *v2.CronJob, name string) batchv1.Job {
	template := cronJob.Spec.JobTemplate
	job := batchv1.Job{TypeMeta: metav1.TypeMeta{APIVersion: "batch/v1", Kind: "Job"}, Spec: template.Spec}
	job.Namespace, job.Name, job.Labels, job.Annotations = cronJob.Namespace, name, template.Labels, template.Annotations
	job.OwnerReferences = []metav1.OwnerReference{
		{APIVersion: cronJob.APIVersion, Kind: cronJob.Kind, Name: cronJob.Name, UID: cronJob.UID, Controller: new(true)},
	}
	metav1.SetMetaDataLabel(&job.ObjectMeta, ownerLabel, string(cronJob.UID))
	return job
}

// remove deletes Jobs with their Pods.
func remove(output *configurator.Output, jobs []batchv1.Job) *configurator.Output {
	for _, job := range jobs {
		deletion := kubernetes.Job.Delete(job.Namespace, job.Name, kubernetes.Propagation(configurator.PropagationBackground))
		output.Request(configurator.Request{Name: "delete-" + job.Name, Operation: deletion})
	}
	return output
}
