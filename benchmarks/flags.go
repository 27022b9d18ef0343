package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"
	"runtime/pprof"
	"slices"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// These environment variables pass the paths of profiles to a contender's process and
// to its server.
const (
	contenderProfile = "BENCHMARKS_PROFILE"
	serverProfile    = "BENCHMARKS_SERVER_PROFILE"
	serverAllocs     = "BENCHMARKS_SERVER_ALLOCS"
)

// flags holds the command-line options.
type flags struct {
	quick      bool
	list       bool
	workloads  *regexp.Regexp
	contenders *regexp.Regexp
	page       string
	against    string
	options    bench.Options

	cpuProfile, serverProfile, serverAllocs string // file paths
}

func parseFlags(args []string, out io.Writer) (*flags, error) {
	f := &flags{}
	set := flag.NewFlagSet("benchmarks", flag.ContinueOnError)
	set.SetOutput(out)
	workloads := set.String("run", "", "run only the workloads that match `regexp`")
	contenders := set.String("contenders", "", "run only the contenders that match `regexp`")
	set.BoolVar(&f.list, "list", false, "list the workloads without running them")
	set.BoolVar(&f.quick, "quick", false, "run one small round of each workload, to check correctness rather than speed")
	set.IntVar(&f.options.Rounds, "rounds", 5, "number of measured rounds per contender")
	set.StringVar(&f.against, "against", "", "compare with `file`, a build of this program that uses another version of the library")
	set.StringVar(&f.page, "write", "", "write the summary to the Markdown `file`, and the charts and samples next to it")
	set.StringVar(&f.cpuProfile, "cpuprofile", "", "write a CPU profile of the contender's last process to `file`; select one contender")
	set.StringVar(&f.serverProfile, "serverprofile", "", "write a CPU profile of the contender's server process, if any, to `file`")
	set.StringVar(&f.serverAllocs, "serverallocs", "", "write a profile of every allocation in that server to `file`; this slows it down")
	if err := set.Parse(args); err != nil {
		return nil, err
	}
	if set.NArg() > 0 {
		return nil, fmt.Errorf("benchmarks: unexpected arguments %q; use -run to select workloads", set.Args())
	}
	if f.quick {
		f.options.Rounds, f.options.Cold = 1, true
	}
	var errs [2]error
	f.workloads, errs[0] = regexp.Compile(*workloads)
	f.contenders, errs[1] = regexp.Compile(*contenders)
	return f, errors.Join(errs[:]...)
}

// choose returns the workloads and contenders that the flags select.
func (f *flags) choose(all []bench.Workload) []bench.Workload {
	var chosen []bench.Workload
	for _, w := range all {
		w.Contenders = slices.DeleteFunc(slices.Clone(w.Contenders), func(c bench.Contender) bool {
			return !f.contenders.MatchString(c.Name)
		})
		if f.workloads.MatchString(w.Name) && len(w.Contenders) > 0 {
			chosen = append(chosen, w)
		}
	}
	return chosen
}

// profile starts writing a CPU profile to the named file. It does nothing if name is
// empty.
func profile(name string) (stop func(), err error) {
	if name == "" {
		return func() {}, nil
	}
	file, err := os.Create(name)
	if err != nil {
		return nil, err
	}
	if err := pprof.StartCPUProfile(file); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return func() {
		pprof.StopCPUProfile()
		_ = file.Close() // best effort
	}, nil
}

// profileAllocations starts recording every allocation. The returned function writes the profile to the named file.
// Nothing is recorded or written if name is empty.
func profileAllocations(name string) (write func() error) {
	if name == "" {
		return func() error { return nil }
	}
	runtime.MemProfileRate = 1
	return func() error {
		file, err := os.Create(name)
		if err != nil {
			return err
		}
		runtime.GC() // the profile ends at the last collection
		return errors.Join(pprof.Lookup("allocs").WriteTo(file, 0), file.Close())
	}
}
