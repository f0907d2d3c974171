#include "go_asm.h"
#include "textflag.h"

// FIRST and NEXT enclose a loop over CX values, with the index of a vector in AX. The last vector
// may overlap the previous vector.
#define FIRST \
	XORL AX, AX; \
	SUBQ $4, CX; \
next:

#define NEXT \
	ADDQ $4, AX; \
	CMPQ AX, CX; \
	JLE  next; \
	SUBQ $4, AX; \
	CMPQ AX, CX; \
	MOVQ CX, AX; \
	JNE  next

#define FINITE(y, spare) \
	VSUBPD y, y, spare; \
	VADDPD spare, y, y

// EXPONENT combines the lanes of y, whose lower half is x, and leaves the leading 11 bits in AX.
#define EXPONENT(op, y, x) \
	VEXTRACTI128 $1, y, X0; \
	op           X0, x, x; \
	VPSRLDQ      $8, x, X0; \
	op           X0, x, x; \
	VMOVQ        x, AX; \
	SHRQ         $53, AX

// func exponentsOf(x []float64) (e exponents)
TEXT ·exponentsOf(SB), NOSPLIT, $0-40
	MOVQ     x_base+0(FP), SI
	MOVQ     x_len+8(FP), CX
	VPXOR    Y1, Y1, Y1
	VPCMPEQD Y2, Y2, Y2
	VPCMPEQD Y3, Y3, Y3
	FIRST
	VMOVDQU  (SI)(AX*8), Y0
	VPADDQ   Y0, Y0, Y0      // drops the sign
	VPMAXUD  Y0, Y1, Y1
	VPADDQ   Y3, Y0, Y0      // zero wraps around
	VPMINUD  Y0, Y2, Y2
	NEXT
	EXPONENT(VPMAXUD, Y1, X1)
	MOVQ     AX, e_top+24(FP)
	EXPONENT(VPMINUD, Y2, X2)
	MOVQ     AX, e_bottom+32(FP)
	VZEROUPPER
	RET

// PREFIX stores the running sums of y, which continue from carry.
#define PREFIX(y, carry, dst) \
	VPSLLDQ    $8, y, Y2; \
	VADDPD     Y2, y, y; \
	VUNPCKHPD  y, y, Y2; \
	VPERM2F128 $0x08, Y2, Y2, Y2; \
	VADDPD     Y2, y, y; \
	VADDPD     carry, y, y; \
	VMOVUPD    y, (dst)(AX*8); \
	VPERMPD    $0xff, y, carry

// func prefixSums(high, low, x []float64, splitter float64)
TEXT ·prefixSums(SB), NOSPLIT, $0-80
	MOVQ         high_base+0(FP), R8
	MOVQ         low_base+24(FP), R9
	MOVQ         x_base+48(FP), SI
	MOVQ         x_len+56(FP), CX
	VBROADCASTSD splitter+72(FP), Y8
	VPXOR        Y4, Y4, Y4
	VPXOR        Y5, Y5, Y5
	FIRST
	VMOVUPD      (SI)(AX*8), Y1
	VADDPD       Y8, Y1, Y0
	VSUBPD       Y8, Y0, Y0
	VSUBPD       Y0, Y1, Y1
	PREFIX(Y0, Y4, R8)
	PREFIX(Y1, Y5, R9)
	NEXT
	VZEROUPPER
	RET

// DIFFERENCES begins a loop over windows of BX steps. It leaves the differences of the running sums
// at R8 and R9 in Y0 and Y1, and their rounded sum in Y2.
#define DIFFERENCES \
	LEAQ    (R8)(BX*8), R10; \
	LEAQ    (R9)(BX*8), R11; \
	FIRST; \
	VMOVUPD (R10)(AX*8), Y0; \
	VMOVUPD (R11)(AX*8), Y1; \
	VSUBPD  (R8)(AX*8), Y0, Y0; \
	VSUBPD  (R9)(AX*8), Y1, Y1; \
	VADDPD  Y1, Y0, Y2

// func windowSums(dst, high, low []float64, length int)
TEXT ·windowSums(SB), NOSPLIT, $0-80
	MOVQ    dst_base+0(FP), DX
	MOVQ    dst_len+8(FP), CX
	MOVQ    high_base+24(FP), R8
	MOVQ    low_base+48(FP), R9
	MOVQ    length+72(FP), BX
	DIFFERENCES
	VMOVUPD Y2, (DX)(AX*8)
	NEXT
	VZEROUPPER
	RET

// func windowMeans(dst, high, low []float64, length int, n float64)
TEXT ·windowMeans(SB), NOSPLIT, $0-88
	MOVQ         dst_base+0(FP), DX
	MOVQ         dst_len+8(FP), CX
	MOVQ         high_base+24(FP), R8
	MOVQ         low_base+48(FP), R9
	MOVQ         length+72(FP), BX
	VBROADCASTSD n+80(FP), Y8
	DIFFERENCES
	VSUBPD       Y0, Y2, Y3      // twoSum
	VSUBPD       Y3, Y2, Y4
	VSUBPD       Y4, Y0, Y0
	VSUBPD       Y3, Y1, Y1
	VADDPD       Y1, Y0, Y0
	VDIVPD       Y8, Y2, Y3      // quotient
	VFNMADD231PD Y8, Y3, Y2
	VADDPD       Y2, Y0, Y0
	VDIVPD       Y8, Y0, Y0
	VADDPD       Y0, Y3, Y0
	FINITE(Y0, Y1)
	VMOVUPD      Y0, (DX)(AX*8)
	NEXT
	VZEROUPPER
	RET

// EXTREMES combines the values at SI that are BX apart. A negative zero becomes zero.
#define EXTREMES(op) \
	LEAQ    (SI)(BX*8), DI; \
	VPXOR   Y1, Y1, Y1; \
	FIRST; \
	VMOVUPD (SI)(AX*8), Y0; \
	op      (DI)(AX*8), Y0, Y0; \
	VADDPD  Y1, Y0, Y0; \
	VMOVUPD Y0, (DX)(AX*8); \
	NEXT; \
	VZEROUPPER

// func pairMaxima(dst, x []float64, apart int)
TEXT ·pairMaxima(SB), NOSPLIT, $0-56
	MOVQ dst_base+0(FP), DX
	MOVQ dst_len+8(FP), CX
	MOVQ x_base+24(FP), SI
	MOVQ apart+48(FP), BX
	EXTREMES(VMAXPD)
	RET

// func pairMinima(dst, x []float64, apart int)
TEXT ·pairMinima(SB), NOSPLIT, $0-56
	MOVQ dst_base+0(FP), DX
	MOVQ dst_len+8(FP), CX
	MOVQ x_base+24(FP), SI
	MOVQ apart+48(FP), BX
	EXTREMES(VMINPD)
	RET

// The predicates of VCMPPD. NaN satisfies the negated predicates.
#define NOT_LESS $5
#define NOT_AT_MOST $6
#define NOT_AT_LEAST $9
#define NOT_GREATER $10
#define GREATER $14

// func replaceInLanes(sorted [][lanes]float64, leaving, entering *[lanes]float64)
TEXT ·replaceInLanes(SB), NOSPLIT, $0-40
	MOVQ    sorted_base+0(FP), SI
	MOVQ    sorted_len+8(FP), CX
	MOVQ    leaving+24(FP), AX
	MOVQ    entering+32(FP), BX
	VMOVUPD (AX), Y8
	VMOVUPD (BX), Y9
	VMOVAPD Y9, Y3
	DECQ    CX

next:
	VMOVUPD   (SI), Y0
	VCMPPD    NOT_LESS, Y8, Y0, Y1
	VBLENDVPD Y1, 32(SI), Y0, Y0   // the list without the leaving value
	VMINPD    Y3, Y0, Y2
	VMAXPD    Y9, Y0, Y3
	VMOVUPD   Y2, (SI)
	ADDQ      $32, SI
	DECQ      CX
	JNZ       next
	VZEROUPPER
	RET

// TOTALS loads the lists of the runTotals at BX.
#define TOTALS \
	MOVQ runTotals_x(BX), R8; \
	MOVQ runTotals_y(BX), R9; \
	MOVQ runTotals_xx(BX), R10; \
	MOVQ runTotals_yy(BX), R11; \
	MOVQ runTotals_xy(BX), R12

// func shortTotals(t *runTotals, x, y []float64, length int)
TEXT ·shortTotals(SB), NOSPLIT, $0-64
	MOVQ    t+0(FP), BX
	MOVQ    x_base+8(FP), SI
	MOVQ    y_base+32(FP), DI
	MOVQ    length+56(FP), R13
	MOVQ    (runTotals_x+8)(BX), CX
	TOTALS
	FIRST
	VMOVUPD (SI)(AX*8), Y8
	VMOVUPD (DI)(AX*8), Y9
	VPXOR   Y3, Y3, Y3
	VPXOR   Y4, Y4, Y4
	VPXOR   Y5, Y5, Y5
	VPXOR   Y6, Y6, Y6
	VPXOR   Y7, Y7, Y7
	MOVQ    AX, BX
	LEAQ    (AX)(R13*1), DX

step:
	VMOVUPD (SI)(BX*8), Y0
	VMOVUPD (DI)(BX*8), Y1
	VSUBPD  Y8, Y0, Y0
	VSUBPD  Y9, Y1, Y1
	VADDPD  Y0, Y3, Y3
	VADDPD  Y1, Y4, Y4
	VMULPD  Y0, Y1, Y2
	VMULPD  Y0, Y0, Y0
	VMULPD  Y1, Y1, Y1
	VADDPD  Y0, Y5, Y5
	VADDPD  Y1, Y6, Y6
	VADDPD  Y2, Y7, Y7
	INCQ    BX
	CMPQ    BX, DX
	JB      step
	VMOVUPD Y3, (R8)(AX*8)
	VMOVUPD Y4, (R9)(AX*8)
	VMOVUPD Y5, (R10)(AX*8)
	VMOVUPD Y6, (R11)(AX*8)
	VMOVUPD Y7, (R12)(AX*8)
	NEXT
	VZEROUPPER
	RET

// FINISH begins a loop over the totals at BX, with the limits at SI. Y7 marks the rejected lanes.
#define FINISH \
	TOTALS; \
	VBROADCASTSD accuracyLimits_cancellation(SI), Y10; \
	VBROADCASTSD accuracyLimits_squaredShare(SI), Y11; \
	VBROADCASTSD accuracyLimits_minScale(SI), Y12; \
	VBROADCASTSD accuracyLimits_maxScale(SI), Y13; \
	VPXOR        Y14, Y14, Y14; \
	FIRST; \
	VPXOR        Y7, Y7, Y7

#define REJECT(y, predicate, limit) \
	VCMPPD predicate, limit, y, Y6; \
	VORPD  Y6, Y7, Y7

// CENTER computes n times the squares about the origin, and about the mean.
#define CENTER(sums, sumsOfSquares, squares, centered) \
	VMULPD  (sumsOfSquares)(AX*8), Y8, squares; \
	VMOVUPD (sums)(AX*8), Y6; \
	VMULPD  Y6, Y6, Y6; \
	VSUBPD  Y6, squares, centered; \
	VMULPD  Y10, centered, Y6; \
	VSUBPD  squares, Y6, Y6; \
	REJECT(Y6, NOT_AT_LEAST, Y14)

// CENTER_PAIRS leaves xy, xx and yy of totalsResult in Y0, Y1 and Y2.
#define CENTER_PAIRS \
	CENTER(R8, R10, Y3, Y1); \
	CENTER(R9, R11, Y4, Y2); \
	VMULPD  (R12)(AX*8), Y8, Y0; \
	VMOVUPD (R8)(AX*8), Y5; \
	VMULPD  (R9)(AX*8), Y5, Y5; \
	VSUBPD  Y5, Y0, Y0; \
	VMULPD  Y11, Y3, Y3; \
	VMULPD  Y4, Y3, Y3; \
	VMULPD  Y0, Y0, Y5; \
	VSUBPD  Y3, Y5, Y5; \
	REJECT(Y5, NOT_AT_LEAST, Y14)

// STORE ends the loop of FINISH with the results in Y0.
#define STORE \
	VORPD   Y7, Y0, Y0; \
	VMOVUPD Y0, (DX)(AX*8); \
	NEXT; \
	VZEROUPPER

// func finishDeviations(dst []float64, t *runTotals, n, divisor float64, limits *accuracyLimits)
TEXT ·finishDeviations(SB), NOSPLIT, $0-56
	MOVQ         dst_base+0(FP), DX
	MOVQ         dst_len+8(FP), CX
	MOVQ         t+24(FP), BX
	VBROADCASTSD n+32(FP), Y8
	VBROADCASTSD divisor+40(FP), Y9
	MOVQ         limits+48(FP), SI
	FINISH
	CENTER(R8, R10, Y3, Y0)
	VDIVPD       Y9, Y0, Y0
	VSQRTPD      Y0, Y0
	STORE
	RET

// func finishCovariances(dst []float64, t *runTotals, n, divisor float64, limits *accuracyLimits)
TEXT ·finishCovariances(SB), NOSPLIT, $0-56
	MOVQ         dst_base+0(FP), DX
	MOVQ         dst_len+8(FP), CX
	MOVQ         t+24(FP), BX
	VBROADCASTSD n+32(FP), Y8
	VBROADCASTSD divisor+40(FP), Y9
	MOVQ         limits+48(FP), SI
	FINISH
	CENTER_PAIRS
	VDIVPD       Y9, Y0, Y0
	FINITE(Y0, Y1)
	STORE
	RET

// func finishCorrelations(dst []float64, t *runTotals, n, most float64, limits *accuracyLimits)
TEXT ·finishCorrelations(SB), NOSPLIT, $0-56
	MOVQ         dst_base+0(FP), DX
	MOVQ         dst_len+8(FP), CX
	MOVQ         t+24(FP), BX
	VBROADCASTSD n+32(FP), Y8
	VBROADCASTSD most+40(FP), Y9
	MOVQ         limits+48(FP), SI
	FINISH
	CENTER_PAIRS
	VMULPD       Y2, Y1, Y1
	VSQRTPD      Y1, Y1
	REJECT(Y1, NOT_GREATER, Y12)
	REJECT(Y1, NOT_LESS, Y13)
	VDIVPD       Y1, Y0, Y0
	FINITE(Y0, Y1)
	VMULPD       Y0, Y0, Y1

	// The perfect lanes, in Y2, get 1 with their own sign, and are not rejected.
	VBROADCASTSD accuracyLimits_perfectSquare(SI), Y2
	VCMPPD       GREATER, Y2, Y1, Y2
	VBROADCASTSD accuracyLimits_one(SI), Y3
	VPSRLQ       $63, Y0, Y4
	VPSLLQ       $63, Y4, Y4
	VORPD        Y4, Y3, Y3
	VBLENDVPD    Y2, Y3, Y0, Y0
	VANDNPD      Y1, Y2, Y1
	REJECT(Y1, NOT_AT_MOST, Y9)
	STORE
	RET
