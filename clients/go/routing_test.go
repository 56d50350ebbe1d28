package lockservice

import (
	"context"
	"testing"
	"time"
)

const routedPath = "/v1/locks/n/acquire"

// failAll makes two instances fail long enough ago for the routing to resume. The failure of the other instance is older.
func failAll(in *instances) (preferred, other string) {
	preferred, other = in.urls[0], in.urls[1]
	if in.choose(routedPath, true) != preferred {
		preferred, other = other, preferred
	}
	for _, baseURL := range []string{other, preferred} {
		in.failedAt[baseURL] = now() - brieflyAvoidedFor
		in.respondedAt[baseURL] = in.failedAt[baseURL] - 1
	}
	return preferred, other
}

func TestInstanceThatHasRespondedIsSkippedWhileItsFailureIsRecent(t *testing.T) {
	in := newInstances([]string{"a", "b"})
	preferred, other := failAll(in)
	in.recordResponse(preferred)
	if in.choose(routedPath, true) != preferred || in.choose(routedPath, false) != other || in.choose("/v1/status", true) != other {
		t.Error("Only a routed request that can risk a failure must return to its instance.")
	}

	// A failure in the future stays recent however slowly the test runs.
	in.failedAt[preferred], in.respondedAt[preferred] = now()+time.Hour, now()+2*time.Hour
	if in.choose(routedPath, true) != other {
		t.Error("The instance was chosen right after its failure.")
	}
}

func TestOverdueRenewalOutweighsAnEarlierResponse(t *testing.T) {
	in := newInstances([]string{"a", "b"})
	preferred, other := failAll(in)
	in.respondedAt[preferred] = in.failedAt[preferred] + 1

	defer in.expectResponse(preferred, in.failedAt[preferred]+2)()

	if in.choose(routedPath, true) != other {
		t.Error("The silent instance was chosen.")
	}
}

func TestSuccessfulProbeCountsAsAResponse(t *testing.T) {
	t.Parallel()
	server := newPoolServer(t, false)
	r := server.connect(t, Options{}).requester
	r.instances = newInstances([]string{server.URL + "/a", server.URL + "/b"})
	preferred, _ := failAll(r.instances)

	if r.probe(context.Background(), preferred) || r.instances.choose(routedPath, true) != preferred {
		t.Error("The instance is still skipped.")
	}
}
