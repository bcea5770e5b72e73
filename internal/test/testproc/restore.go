package testproc

import (
	"fmt"
	"os/exec"
	"testing"
)

// ConfirmRestore does what an operator has to after a restore without the archive's copy of the withdrawals. The server of the state
// folder may still be starting.
func ConfirmRestore(t *testing.T, folder string) {
	t.Helper()
	Eventually(t, "the API takes the confirmation", func() error {
		if out, err := exec.CommandContext(t.Context(), Program(t, "moqmesh"), "fleet", "confirm", "--state", folder).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}
