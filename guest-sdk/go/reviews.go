package configurator

// Review is the answer to an access review or a token review. A refusal is an answer, not an error.
type Review struct {
	// Allowed is true if an access review permits the action.
	Allowed bool
	// Authenticated is true if a token review accepts the token.
	Authenticated bool
	// Status is the whole status, with fields such as reason and user.
	Status JSON
}

// Review asks for a review, such as kubernetes.TokenReview.Review("", spec), with [Cluster.Send].
func (c *Cluster) Review(name string, review Operation) (Review, error) {
	result, err := c.Send(name, review)
	if err != nil {
		return Review{}, err
	}
	return result.Review()
}

// Review reads the result of a review. It fails like [RequestResult.Object].
func (r *RequestResult) Review() (Review, error) {
	document, err := r.ObjectJSON()
	status := document.At("status")
	return Review{Allowed: status.At("allowed").Bool(), Authenticated: status.At("authenticated").Bool(), Status: status.JSON()}, err
}
