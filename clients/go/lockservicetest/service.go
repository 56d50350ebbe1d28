// Package lockservicetest starts a LockService process for tests. It needs bash.
package lockservicetest

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"
)

// startTimeout is generous enough for a busy machine.
const startTimeout = 2 * time.Minute

// guard runs the command in its own process group, and kills the group when standard input closes. That also happens if the test
// process crashes.
const guard = `
  set -m
  exec 3<&0
  "$@" < /dev/null > /dev/null 3<&- & service=$!
  exec 2> /dev/null
  { read -r _ <&3; kill -KILL -- -$service; } &
  wait $service`

// A Service is a LockService process that listens on a free loopback port.
type Service struct {
	// URL is the service's base URL.
	URL     string
	command []string
	data    string
	stop    io.Closer
	ended   chan struct{}
}

// Start runs the service with a temporary data directory, and waits until it is ready. The command is, for example, the lockservice
// executable, or dotnet and the path of LockService.Api.dll.
func Start(command ...string) (*Service, error) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	free.Close()
	data, err := os.MkdirTemp("", "lockservice-")
	if err != nil {
		return nil, err
	}
	service := &Service{URL: "http://" + free.Addr().String(), command: command, data: data}
	if err := service.Restart(); err != nil {
		service.Close()
		return nil, err
	}
	return service, nil
}

// Restart starts the service again after [Service.Kill], with the same data and port.
func (s *Service) Restart() error {
	run := exec.Command("bash", append([]string{"-c", guard, "guard"}, s.command...)...)
	run.Env = append(withoutSettings(os.Environ()), "ASPNETCORE_URLS="+s.URL, "LockService__DataDirectory="+s.data)
	run.Stderr = os.Stderr
	stop, err := run.StdinPipe()
	if err != nil {
		return err
	}
	if err := run.Start(); err != nil {
		return err
	}
	s.stop, s.ended = stop, make(chan struct{})
	go func(ended chan<- struct{}) {
		_ = run.Wait()
		close(ended)
	}(s.ended)
	for end := time.Now().Add(startTimeout); !s.isReady(); {
		select {
		case <-s.ended:
			return fmt.Errorf("%v exited with code %d", s.command, run.ProcessState.ExitCode())
		case <-time.After(50 * time.Millisecond):
		}
		if time.Now().After(end) {
			return errors.New("the service did not become ready in time")
		}
	}
	return nil
}

// Kill simulates a crash.
func (s *Service) Kill() {
	if s.stop != nil {
		s.stop.Close()
		<-s.ended
		// Child processes may outlive the shell for a moment.
		for s.listens() {
			time.Sleep(20 * time.Millisecond)
		}
	}
}

// Close stops the service and deletes its data.
func (s *Service) Close() {
	s.Kill()
	os.RemoveAll(s.data)
}

func (s *Service) listens() bool {
	connection, err := net.Dial("tcp", strings.TrimPrefix(s.URL, "http://"))
	if err != nil {
		return false
	}
	connection.Close()
	return true
}

func (s *Service) isReady() bool {
	response, err := (&http.Client{Timeout: 5 * time.Second}).Get(s.URL + "/readyz")
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// withoutSettings removes the environment variables that would configure the service.
func withoutSettings(environment []string) []string {
	var others []string
	for _, variable := range environment {
		if !strings.HasPrefix(strings.ToUpper(variable), "LOCKSERVICE_") {
			others = append(others, variable)
		}
	}
	return others
}
