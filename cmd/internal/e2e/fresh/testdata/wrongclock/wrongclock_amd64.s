#include "textflag.h"

#define SYS_clock_gettime 228

TEXT ·replaceClock(SB), NOSPLIT, $0
	LEAQ clockGettime<>(SB), AX
	MOVQ AX, runtime·vdsoClockgettimeSym(SB)
	RET

// clockGettime is clock_gettime(2) in the calling convention of C. DI is the clock, where 0 is
// CLOCK_REALTIME, and SI points to the result, which begins with the seconds.
TEXT clockGettime<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ $SYS_clock_gettime, AX
	SYSCALL
	TESTL DI, DI
	JNE done
	MOVQ ·clockOffset(SB), CX
	ADDQ CX, (SI)
done:
	RET
