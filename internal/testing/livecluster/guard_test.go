//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// A killed test process cannot clean up, but its servers must still exit.
func TestGuard_KillsServerWithTestProcess(t *testing.T) {
	if os.Getenv("WAIT_TO_BE_KILLED") != "" {
		server := guard("sleep", "60")
		if _, err := server.StdinPipe(); err != nil {
			t.Fatal(err)
		}
		if err := server.Start(); err != nil {
			t.Fatal(err)
		}
		fmt.Println("left:", server.Process.Pid)
		time.Sleep(time.Minute)
	}
	killed := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$")
	killed.Env = append(os.Environ(), "WAIT_TO_BE_KILLED=1")
	output, err := killed.StdoutPipe()
	if err == nil {
		err = killed.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var server int
	if _, err := fmt.Fscanf(output, "left: %d\n", &server); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(server, 0); err != nil {
		t.Fatalf("no server runs: %v", err)
	}
	_ = killed.Process.Kill()
	_ = killed.Wait()
	for end := time.Now().Add(30 * time.Second); !errors.Is(syscall.Kill(server, 0), syscall.ESRCH); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the server still runs")
		}
	}
}
