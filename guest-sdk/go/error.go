package configurator

import "time"

// HandlerError is the error of a handler that cannot produce an output. Any other error that a handler returns is retryable.
type HandlerError struct {
	// Message explains the failure.
	Message string
	// Fatal marks an error that the same input always causes. The phase fails immediately. The host retries any other error.
	Fatal bool
	// RetryAfter is the delay before the retry of a retryable error. Zero selects the Configurator's backoff. The contract uses whole
	// milliseconds.
	RetryAfter time.Duration
	// Code is looked up in the Configurator's errorCodes, in a machine.
	Code string
}

func (e *HandlerError) Error() string { return e.Message }

// Retry returns a retryable error. After the backoff, the run starts again with the newest version of the object.
//
//	return nil, configurator.Retry("the account has no quota yet").After(30 * time.Second).WithCode("QUOTA")
func Retry(message string) *HandlerError { return &HandlerError{Message: message} }

// Fatal returns an error that a retry cannot fix. The host stops retrying the object until its next change or resync.
func Fatal(message string) *HandlerError { return &HandlerError{Message: message, Fatal: true} }

// After sets the delay before the retry, which replaces the Configurator's backoff. Zero keeps the backoff.
func (e *HandlerError) After(delay time.Duration) *HandlerError {
	e.RetryAfter = delay
	return e
}

// WithCode sets the code that the Configurator's errorCodes can match.
func (e *HandlerError) WithCode(code string) *HandlerError {
	e.Code = code
	return e
}
