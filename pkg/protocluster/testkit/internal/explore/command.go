package explore

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
)

// replayCommand returns the shell command that replays plan in the named test. It works in any
// directory of the test's module.
func replayCommand(test string, plan schedule) string {
	levels := strings.Split(test, "/")
	for i, name := range levels {
		levels[i] = "^" + regexp.QuoteMeta(name) + "$"
	}
	pattern := strings.Join(levels, "/")
	if runtime.GOOS == "windows" && os.Getenv("MSYSTEM") == "" { // Git Bash sets MSYSTEM
		return windowsCommand(plan.String(), pattern)
	}
	dir, _ := os.Getwd() // without it, the command works only in the package's directory
	target := cmp.Or(testPackage(), shellQuote(cmp.Or(dir, ".")))
	return fmt.Sprintf("%s='%v' go test -run %s %s", replayVariable, plan, shellQuote(pattern), target)
}

// windowsCommand returns a replay command for both cmd.exe and PowerShell. It starts a shell of its own,
// because a variable that stayed set would turn every later search into a replay.
func windowsCommand(plan, pattern string) string {
	escape := strings.NewReplacer("^", "^^", "&", "^&", "|", "^|", "<", "^<", ">", "^>", `"`, `\x22`, "`", `\x60`, `\$`, `\x24`).Replace
	return fmt.Sprintf(`cmd /c "set %s=%s&& go test -run %s %s"`, replayVariable, escape(plan), escape(pattern), cmp.Or(testPackage(), "."))
}

// testPackage returns the arguments that make go test build the running test binary, or "" if they are unknown.
func testPackage() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Path == "" || strings.HasPrefix(info.Path, "command-line-arguments") {
		return ""
	}
	path := strings.TrimSuffix(info.Path, ".test")
	for _, s := range info.Settings {
		if s.Key == "-tags" {
			return "-tags " + s.Value + " " + path
		}
	}
	return path
}

func shellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
