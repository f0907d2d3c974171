package engine

import "github.com/kamaitachi/kamaitachi/server/engine/internal/screen"

// ScreenWork returns what screens and formulas have computed.
func (e *Engine) ScreenWork() screen.Work { return e.screens.Work() }
