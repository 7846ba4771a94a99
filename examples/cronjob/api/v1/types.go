// Package v1 is the earlier version, in which the schedule is a string.
//
// +groupName=batch.example.com
package v1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	v2 "example.com/cronjob/api/v2"
)

// CronJob starts Jobs on a schedule.
//
// +kubebuilder:subresource:status
type CronJob struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   Spec      `json:"spec"`
	Status v2.Status `json:"status,omitempty"`
}

// Spec describes the Jobs, and when they start.
type Spec struct {
	// A cron expression, such as "30 2 * * *".
	Schedule string `json:"schedule"`
	// A time zone, such as Europe/Berlin. Default: UTC.
	TimeZone string `json:"timeZone,omitempty"`
	v2.Jobs  `json:",inline"`
}
