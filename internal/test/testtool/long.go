package testtool

import (
	"runtime/debug"
	"slices"
	"strings"
)

// Long is true under "make long", where tests run at their full length. The tag is read at run time: with a constant,
// the long tier and the linter would each compile every package that imports this one again.
var Long = builtWithTag("long")

func builtWithTag(tag string) bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool {
		return s.Key == "-tags" && slices.Contains(strings.Split(s.Value, ","), tag)
	})
}
