#include "go_asm.h"
#include "textflag.h"

// ARITHMETIC stores finite(a op b) for CX values, four at a time.
#define ARITHMETIC(op) \
	XORL AX, AX; \
next: \
	VMOVUPD (SI)(AX*8), Y0; \
	op      (DI)(AX*8), Y0, Y0; \
	VSUBPD  Y0, Y0, Y1; \
	VADDPD  Y1, Y0, Y0; \
	VMOVUPD Y0, (DX)(AX*8); \
	ADDQ    $4, AX; \
	CMPQ    AX, CX; \
	JB      next; \
	VZEROUPPER

// func addAVX2(dst, a, b *float64, n int)
TEXT ·addAVX2(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DX
	MOVQ a+8(FP), SI
	MOVQ b+16(FP), DI
	MOVQ n+24(FP), CX
	ARITHMETIC(VADDPD)
	RET

// func subtractAVX2(dst, a, b *float64, n int)
TEXT ·subtractAVX2(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DX
	MOVQ a+8(FP), SI
	MOVQ b+16(FP), DI
	MOVQ n+24(FP), CX
	ARITHMETIC(VSUBPD)
	RET

// func multiplyAVX2(dst, a, b *float64, n int)
TEXT ·multiplyAVX2(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DX
	MOVQ a+8(FP), SI
	MOVQ b+16(FP), DI
	MOVQ n+24(FP), CX
	ARITHMETIC(VMULPD)
	RET

// SPLIT adds the upper and the lower parts of four values to high and low.
#define SPLIT(at, high, low) \
	VMOVUPD at(SI), Y0; \
	VPSUBQ  Y8, Y0, Y1; \
	VPMAXUD Y1, Y6, Y6; \
	VADDPD  Y9, Y0, Y2; \
	VSUBPD  Y9, Y2, Y2; \
	VSUBPD  Y2, Y0, Y0; \
	VADDPD  Y2, high, high; \
	VADDPD  Y0, low, low

// func splitAVX2(x *float64, n int, least uint64, splitter float64, dst *splitSums)
TEXT ·splitAVX2(SB), NOSPLIT, $0-40
	MOVQ         x+0(FP), SI
	MOVQ         n+8(FP), CX
	MOVQ         least+16(FP), AX
	VMOVQ        AX, X8
	VPBROADCASTQ X8, Y8
	VBROADCASTSD splitter+24(FP), Y9
	MOVQ         dst+32(FP), DX
	VPXOR        Y4, Y4, Y4
	VPXOR        Y5, Y5, Y5
	VPXOR        Y6, Y6, Y6
	VPXOR        Y10, Y10, Y10
	VPXOR        Y11, Y11, Y11

next:
	SPLIT(0, Y4, Y5)
	SPLIT(32, Y10, Y11)
	ADDQ         $64, SI
	SUBQ         $8, CX
	JNZ          next
	VADDPD       Y10, Y4, Y4
	VADDPD       Y11, Y5, Y5
	VHADDPD      Y5, Y4, Y4
	VEXTRACTF128 $1, Y4, X0
	VADDPD       X0, X4, X4
	VMOVUPD      X4, splitSums_high(DX)
	VEXTRACTI128 $1, Y6, X0
	VPMAXUD      X0, X6, X6
	VPSRLDQ      $8, X6, X0
	VPMAXUD      X0, X6, X6
	VMOVQ        X6, splitSums_above(DX)
	VZEROUPPER
	RET

// PAIRS loads two values of each of four windows: the first ones into Y0, the second into Y1.
#define PAIRS \
	VMOVUPD     (R8)(AX*8), X2; \
	VMOVUPD     (R9)(AX*8), X3; \
	VINSERTF128 $1, (R10)(AX*8), Y2, Y2; \
	VINSERTF128 $1, (R11)(AX*8), Y3, Y3; \
	VUNPCKLPD   Y3, Y2, Y0; \
	VUNPCKHPD   Y3, Y2, Y1

// SQUARE adds the distances of y from the first values to Y4, and their squares to Y5.
#define SQUARE(y) \
	VSUBPD Y8, y, y; \
	VADDPD y, Y4, Y4; \
	VMULPD y, y, y; \
	VADDPD y, Y5, Y5

// func squaresAVX2(x *[lanes][]float64, n int, total, squares *[lanes]float64)
TEXT ·squaresAVX2(SB), NOSPLIT, $0-32
	MOVQ    x+0(FP), SI
	MOVQ    n+8(FP), CX
	MOVQ    (SI), R8
	MOVQ    24(SI), R9
	MOVQ    48(SI), R10
	MOVQ    72(SI), R11
	XORL    AX, AX
	VPXOR   Y4, Y4, Y4
	VPXOR   Y5, Y5, Y5
	PAIRS
	VMOVAPD Y0, Y8

next:
	PAIRS
	SQUARE(Y0)
	SQUARE(Y1)
	ADDQ    $2, AX
	CMPQ    AX, CX
	JB      next
	MOVQ    total+16(FP), DX
	VMOVUPD Y4, (DX)
	MOVQ    squares+24(FP), DX
	VMOVUPD Y5, (DX)
	VZEROUPPER
	RET

// COUNT stores the sum of the lanes of y, whose lower half is x.
#define COUNT(y, x, dst) \
	VEXTRACTI128 $1, y, X0; \
	VPADDQ       X0, x, x; \
	VPSRLDQ      $8, x, X0; \
	VPADDQ       X0, x, x; \
	VMOVQ        x, dst

// func placeAVX2(x *float64, n int, dst *placing)
TEXT ·placeAVX2(SB), NOSPLIT, $0-24
	MOVQ         x+0(FP), SI
	MOVQ         n+8(FP), CX
	MOVQ         dst+16(FP), DX
	VBROADCASTSD (SI), Y8
	VPXOR        Y4, Y4, Y4
	VPXOR        Y5, Y5, Y5
	VPXOR        Y6, Y6, Y6

next:
	VMOVUPD (SI), Y0
	VCMPPD  $0, Y0, Y0, Y1
	VCMPPD  $1, Y8, Y0, Y2
	VCMPPD  $0, Y8, Y0, Y3
	VPSUBQ  Y1, Y4, Y4
	VPSUBQ  Y2, Y5, Y5
	VPSUBQ  Y3, Y6, Y6
	ADDQ    $32, SI
	SUBQ    $4, CX
	JNZ     next
	COUNT(Y4, X4, placing_n(DX))
	COUNT(Y5, X5, placing_smaller(DX))
	COUNT(Y6, X6, placing_equal(DX))
	VZEROUPPER
	RET
