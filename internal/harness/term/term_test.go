package term

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWrap(t *testing.T) {
	full := " " + strings.Repeat("wörd ", 15) + "wörd\n" // 80 columns, and more bytes
	require.Equal(t, full+full+" wörd\n", Wrap(strings.Repeat("wörd ", 33), " "))

	path := strings.Repeat("/folder", 20)
	require.Equal(t, path+"\nis\n"+path+"\n", Wrap(path+" is\n\t"+path, ""))
}

func TestTooWideIgnoresColour(t *testing.T) {
	full := strings.Repeat("┃", Columns)
	require.Empty(t, TooWide(Colour.Red(full+"\n")))
	require.Equal(t, full+"!", TooWide("short\n"+Colour.Red(full)+"!\n"))
}

func TestPen(t *testing.T) {
	require.Equal(t, "\x1b[32;1msafe\x1b[0m\n", Colour.Green("safe\n"))
	require.Equal(t, "safe\n", NoColour.Green("safe\n"))
}

// The null device is a character device, like a terminal.
func TestNullDeviceIsNotATerminal(t *testing.T) {
	null, err := os.Open(os.DevNull)
	require.NoError(t, err)
	defer null.Close()
	require.False(t, IsTerminal(null))
}
