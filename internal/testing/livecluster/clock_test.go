//go:build live && unix

package livecluster

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// clockGettime is amd64 machine code for clock_gettime. It makes the system call, and adds to the
// wall-clock time the number of seconds stored in the eight bytes that follow the code.
var clockGettime = []byte{
	0xb8, 228, 0, 0, 0, 0x0f, 0x05, // system call
	0x85, 0xff, 0x74, 5, 0x83, 0xff, 5, 0x75, 10, // CLOCK_REALTIME or CLOCK_REALTIME_COARSE?
	0x48, 0x8b, 0x0d, 4, 0, 0, 0, 0x48, 0x01, 0x0e, 0xc3, // add the offset, and return
}

// SetClockSkew shifts the wall clock of a running node by skew, in whole seconds. The server is
// linked statically, so a preloaded library such as libfaketime has no effect. This method patches
// clock_gettime in the vDSO of the child process instead.
func (c *Cluster) SetClockSkew(id int, skew time.Duration) error {
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		return errors.New("clocks are shifted on Linux, on amd64")
	}
	pid := c.node(id).process().Pid
	for { // wait until the wrapper shell has executed the server
		program, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
		if err != nil {
			return err
		}
		if program == c.server {
			break
		}
		time.Sleep(time.Millisecond)
	}
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return err
	}
	var start, end int64
	for line := range strings.Lines(string(maps)) {
		if strings.Contains(line, "[vdso]") {
			_, err = fmt.Sscanf(line, "%x-%x", &start, &end)
		}
	}
	memory, openErr := os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_RDWR, 0)
	if err = errors.Join(err, openErr); err != nil {
		return err
	}
	defer memory.Close()
	image := make([]byte, end-start)
	if _, err := memory.ReadAt(image, start); err != nil {
		return err
	}
	library, err := elf.NewFile(bytes.NewReader(image))
	if err != nil {
		return err
	}
	symbols, err := library.DynamicSymbols()
	if err != nil {
		return err
	}
	at := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == "__vdso_clock_gettime" })
	if at < 0 {
		return errors.New("the kernel has no __vdso_clock_gettime")
	}
	const jump = 5 // length of a near jump, in bytes
	entry, free := int64(symbols[at].Value), end-start-64
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		return err
	}
	defer func() { _ = syscall.Kill(pid, syscall.SIGCONT) }()
	_, err = memory.WriteAt(binary.LittleEndian.AppendUint64(slices.Clone(clockGettime), uint64(skew/time.Second)), start+free)
	if err == nil {
		_, err = memory.WriteAt(binary.LittleEndian.AppendUint32([]byte{0xe9}, uint32(free-entry-jump)), start+entry)
	}
	return err
}

func TestSetClockSkew_ShiftsWallClock(t *testing.T) {
	c := Start(t, "1.8.1", 1, "")
	for _, ahead := range []time.Duration{time.Hour, -time.Hour, 0} {
		if err := c.SetClockSkew(1, ahead); err != nil {
			skipMissing(t, "%v", err)
		}
		printed, err := c.try("sql", "--json", "SELECT CAST(now() AS BIGINT) / 1000000000 AS now")
		var now int64
		if err == nil {
			_, err = fmt.Sscanf(strings.TrimSpace(printed), `[{"now":%d}]`, &now)
		}
		if err != nil {
			t.Fatalf("with a skew of %v, cannot read the server's time from %q: %v", ahead, printed, err)
		}
		if got := time.Until(time.Unix(now, 0)); (got - ahead).Abs() > time.Minute {
			t.Errorf("the server's clock is %v ahead, want %v within a minute", got, ahead)
		}
	}
}
