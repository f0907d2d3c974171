#include "textflag.h"

// func gather(ranks *uint16, halves, numbers *uint32, n int, subjects, turn uint32) (ok bool)
TEXT ·gather(SB), NOSPLIT, $0-41
	MOVQ ranks+0(FP), DI
	MOVQ halves+8(FP), BX
	MOVQ numbers+16(FP), SI
	MOVQ n+24(FP), CX
	MOVL subjects+32(FP), R9
	MOVL turn+36(FP), R10
	MOVQ DI, DX
	LEAQ (SI)(CX*4), CX // the end of the numbers

	// The greatest number, 8 at a time; the last 8 may overlap others.
	LEAQ    -32(CX), R12
	VPXOR   X0, X0, X0
	CMPQ    SI, R12
	JA      few
	MOVQ    SI, AX

greatest:
	VPMAXUD (AX), Y0, Y0
	ADDQ    $32, AX
	CMPQ    AX, R12
	JBE     greatest
	VPMAXUD (R12), Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VPMAXUD X1, X0, X0
	VPSHUFD $0x4e, X0, X1
	VPMAXUD X1, X0, X0
	VPSHUFD $0xb1, X0, X1
	VPMAXUD X1, X0, X0
	VMOVD   X0, AX
	VZEROUPPER
	CMPL    AX, R9
	JAE     beyond
	LEAQ    -16(CX), R12

four:
	MOVL    (SI), AX
	MOVL    4(SI), R13
	MOVWLZX (BX)(AX*2), AX
	MOVWLZX (BX)(R13*2), R13
	MOVW    AX, (DX)
	MOVW    R13, 2(DX)
	MOVL    8(SI), AX
	MOVL    12(SI), R13
	MOVWLZX (BX)(AX*2), AX
	MOVWLZX (BX)(R13*2), R13
	MOVW    AX, 4(DX)
	MOVW    R13, 6(DX)
	ADDQ    $16, SI
	ADDQ    $8, DX
	CMPQ    SI, R12
	JBE     four

few:
	CMPQ SI, CX
	JAE  gathered

next:
	MOVL    (SI), AX
	CMPL    AX, R9
	JAE     beyond
	MOVWLZX (BX)(AX*2), R8
	MOVW    R8, (DX)
	ADDQ    $4, SI
	ADDQ    $2, DX
	CMPQ    SI, CX
	JB      next

gathered:
	VPXOR        Y5, Y5, Y5   // the greatest ranks
	VMOVDQU      Y5, (DX)
	VPCMPEQW     Y6, Y6, Y6   // -1
	VPSLLW       $15, Y6, Y7  // 2^15
	VMOVD        R10, X0
	VPBROADCASTW X0, Y0
	VPXOR        Y7, Y0, Y0   // turn, signed
	VPADDW       Y6, Y0, Y1   // the rank before it

	// Ranks before turn are counted from its end.
signed:
	VMOVDQU   (DI), Y2
	VPMAXUW   Y2, Y5, Y5
	VPSUBW    Y2, Y1, Y4
	VPXOR     Y7, Y2, Y2
	VPCMPGTW  Y2, Y0, Y3
	VPBLENDVB Y3, Y4, Y2, Y2
	VMOVDQU   Y2, (DI)
	ADDQ      $32, DI
	CMPQ      DI, DX
	JB        signed

	// Unranked and Unknown are -2 and -1.
	VPSUBW   Y6, Y5, Y4
	VPCMPEQW Y6, Y4, Y4
	VPCMPEQW Y6, Y5, Y5
	VPOR     Y4, Y5, Y5
	VPTEST   Y5, Y5
	SETEQ    ok+40(FP)
	VZEROUPPER
	RET

beyond:
	MOVB $0, ok+40(FP)
	RET

// func countBelow(places *uint16, ranks *uint16, n int)
//
// 64 ranks are compared with each of all n. A comparison that holds is -1, and is subtracted.
TEXT ·countBelow(SB), NOSPLIT, $0-24
	MOVQ places+0(FP), DI
	MOVQ ranks+8(FP), SI
	MOVQ n+16(FP), CX
	LEAQ (SI)(CX*2), R8 // the end of the ranks
	MOVQ SI, DX

block:
	VMOVDQU (DX), Y0
	VMOVDQU 32(DX), Y1
	VMOVDQU 64(DX), Y2
	VMOVDQU 96(DX), Y3
	VPXOR   Y4, Y4, Y4
	VPXOR   Y5, Y5, Y5
	VPXOR   Y6, Y6, Y6
	VPXOR   Y7, Y7, Y7
	MOVQ    SI, BX

each:
	VPBROADCASTW (BX), Y8
	VPCMPGTW     Y8, Y0, Y9
	VPCMPGTW     Y8, Y1, Y10
	VPCMPGTW     Y8, Y2, Y11
	VPCMPGTW     Y8, Y3, Y12
	VPSUBW       Y9, Y4, Y4
	VPSUBW       Y10, Y5, Y5
	VPSUBW       Y11, Y6, Y6
	VPSUBW       Y12, Y7, Y7
	ADDQ         $2, BX
	CMPQ         BX, R8
	JB           each

	VMOVDQU Y4, (DI)
	VMOVDQU Y5, 32(DI)
	VMOVDQU Y6, 64(DI)
	VMOVDQU Y7, 96(DI)
	ADDQ    $128, DX
	ADDQ    $128, DI
	CMPQ    DX, R8
	JB      block
	VZEROUPPER
	RET

// COUNT adds to counts 1 for each of keys that is above the key in Y14.
#define COUNT(keys, counts) \
	VPCMPGTD Y14, keys, Y15 \
	VPSUBD   Y15, counts, counts

// STORE writes 8 counts of 32 bits, whose lower 4 are low, as 16 bits each.
#define STORE(counts, low, at) \
	VEXTRACTI128 $1, counts, X15 \
	VPACKUSDW    X15, low, low   \
	VMOVDQU      low, at(DI)

// func countValuesBelow(places *uint16, uppers *int32, n int, sign int32)
//
// The upper halves become signed keys. Then 56 of these, as many as there are registers for, are
// compared with each of all n.
TEXT ·countValuesBelow(SB), NOSPLIT, $0-28
	MOVQ         places+0(FP), DI
	MOVQ         uppers+8(FP), SI
	MOVQ         n+16(FP), CX
	LEAQ         (SI)(CX*4), R8 // the end of the keys
	MOVL         sign+24(FP), AX
	VMOVD        AX, X0
	VPBROADCASTD X0, Y0
	MOVL         $0x7ff00000, AX
	VMOVD        AX, X1
	VPBROADCASTD X1, Y1         // upperOfInfinity
	MOVQ         $0x0706050403020100, AX
	VMOVQ        AX, X2
	VPMOVZXBD    X2, Y2         // the index of each in the list
	VPCMPEQD     Y3, Y3, Y3
	VPSLLD       $3, Y3, Y4     // -8
	VPSRLD       $1, Y3, Y3     // all but the sign
	MOVQ         SI, DX

key:
	VPAND     (DX), Y3, Y5
	VPXOR     (DX), Y0, Y6
	VPSIGND   Y6, Y5, Y6     // of a number
	VPADDD    Y2, Y5, Y7     // of a NaN
	VPCMPGTD  Y1, Y5, Y5
	VPBLENDVB Y5, Y7, Y6, Y6
	VMOVDQU   Y6, (DX)
	VPSUBD    Y4, Y2, Y2
	ADDQ      $32, DX
	CMPQ      DX, R8
	JB        key
	MOVQ      SI, DX

block:
	VMOVDQU (DX), Y0
	VMOVDQU 32(DX), Y1
	VMOVDQU 64(DX), Y2
	VMOVDQU 96(DX), Y3
	VMOVDQU 128(DX), Y4
	VMOVDQU 160(DX), Y5
	VMOVDQU 192(DX), Y6
	VPXOR   Y7, Y7, Y7
	VPXOR   Y8, Y8, Y8
	VPXOR   Y9, Y9, Y9
	VPXOR   Y10, Y10, Y10
	VPXOR   Y11, Y11, Y11
	VPXOR   Y12, Y12, Y12
	VPXOR   Y13, Y13, Y13
	MOVQ    SI, BX

each:
	VPBROADCASTD (BX), Y14
	COUNT(Y0, Y7)
	COUNT(Y1, Y8)
	COUNT(Y2, Y9)
	COUNT(Y3, Y10)
	COUNT(Y4, Y11)
	COUNT(Y5, Y12)
	COUNT(Y6, Y13)
	ADDQ         $4, BX
	CMPQ         BX, R8
	JB           each

	STORE(Y7, X7, 0)
	STORE(Y8, X8, 16)
	STORE(Y9, X9, 32)
	STORE(Y10, X10, 48)
	STORE(Y11, X11, 64)
	STORE(Y12, X12, 80)
	STORE(Y13, X13, 96)
	ADDQ $224, DX
	ADDQ $112, DI
	CMPQ DX, R8
	JB   block
	VZEROUPPER
	RET
