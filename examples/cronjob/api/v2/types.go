// Package v2 is the version that the API server stores, and that the handlers receive.
//
// +groupName=batch.example.com
package v2

import (
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// CronJob starts Jobs on a schedule.
//
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name=Schedule,type=string,JSONPath=.spec.schedule.cron
// +kubebuilder:printcolumn:name=Active,type=integer,JSONPath=.status.active
type CronJob struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   Spec   `json:"spec"`
	Status Status `json:"status,omitempty"`
}

// Spec describes the Jobs, and when they start.
type Spec struct {
	Schedule Schedule `json:"schedule"`
	Jobs     `json:",inline"`
}

// Schedule selects the times at which Jobs start.
type Schedule struct {
	// A cron expression, such as "30 2 * * *".
	Cron string `json:"cron"`
	// A time zone, such as Europe/Berlin. Default: UTC.
	TimeZone string `json:"timeZone,omitempty"`
}

// Jobs holds the fields that both versions share.
type Jobs struct {
	// The Job to start.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	JobTemplate batchv1.JobTemplateSpec `json:"jobTemplate"`
	// Whether a Job runs beside, waits for, or replaces an active one. Default: Allow.
	// +kubebuilder:validation:Enum=Allow;Forbid;Replace
	ConcurrencyPolicy batchv1.ConcurrencyPolicy `json:"concurrencyPolicy,omitempty"`
	// The longest delay with which a Job still starts. Default: 3600.
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=86400
	StartingDeadlineSeconds int `json:"startingDeadlineSeconds,omitempty"`
	// The number of finished Jobs to keep. Default: 3.
	// +kubebuilder:validation:Minimum=0
	HistoryLimit *int `json:"historyLimit,omitempty"`
	// Whether to start no more Jobs.
	Suspend bool `json:"suspend,omitempty"`
}

// Status reports the Jobs.
type Status struct {
	// The number of unfinished Jobs.
	// +optional
	Active int `json:"active"`
	// The time for which the newest Job was scheduled.
	LastScheduleTime *metav1.Time `json:"lastScheduleTime,omitempty"`
}
