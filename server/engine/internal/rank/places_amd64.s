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
