#include "go_asm.h"
#include "textflag.h"

// FILL puts a constant into the eight lanes of a register. It overwrites AX and X8.
#define FILL(constant, to) \
	MOVL         $constant, AX \
	VMOVD        AX, X8        \
	VPBROADCASTD X8, to

// LANES puts the number of each lane into it. It overwrites AX and X8.
#define LANES(to) \
	MOVQ      $0x0706050403020100, AX \
	VMOVQ     AX, X8                  \
	VPMOVZXBD X8, to

// UPPER reads the upper half of a value into a lane of Y3. With VPGATHERDD, which reads eight,
// ByValue takes 1.3 times as long on an Ice Lake Xeon.
#define UPPER(lane) \
	MOVL         (4*lane)(DI)(DX*4), AX \
	VPBROADCASTD 4(BX)(AX*8), Y4        \
	VPBLENDD     $(1<<lane), Y4, Y3, Y3

// func gatherCodes(dst *codes, values *uint64, numbers *uint32, n int, last uint32, sign int32) (ok bool)
TEXT ·gatherCodes(SB), NOSPLIT, $0-41
	MOVQ dst+0(FP), DI
	MOVQ values+8(FP), BX
	MOVQ numbers+16(FP), SI
	MOVQ n+24(FP), CX
	MOVL last+32(FP), DX
	MOVL sign+36(FP), R8

	VMOVD        CX, X0
	VPBROADCASTD X0, Y15
	VMOVD        DX, X0
	VPBROADCASTD X0, Y14
	VMOVD        R8, X0
	VPBROADCASTD X0, Y13
	FILL(const_upperOfInfinity, Y12)
	FILL(const_leastUpper, Y11)
	FILL(0x7fffffff, Y10)                 // all but the sign, and the greatest code
	FILL(8, Y9)
	FILL(const_placeMask, Y6)
	LANES(Y8)                             // the places
	VPSRLD       $const_droppedBits, Y12, Y7
	VPXOR        Y5, Y5, Y5               // not 0 where a number was above last
	XORL         DX, DX

eight:
	VPCMPGTD   Y8, Y15, Y0          // the places that the list has
	VPMASKMOVD (SI)(DX*4), Y0, Y1
	VPMINUD    Y14, Y1, Y2
	VPXOR      Y2, Y1, Y1
	VPOR       Y1, Y5, Y5
	VMOVDQU    Y2, (DI)(DX*4)
	UPPER(0); UPPER(1); UPPER(2); UPPER(3); UPPER(4); UPPER(5); UPPER(6); UPPER(7)
	VPBLENDVB  Y0, Y3, Y10, Y3

	VPAND     Y10, Y3, Y0
	VPCMPGTD  Y12, Y0, Y1 // the NaNs
	VPANDN    Y0, Y6, Y4  // and their keys
	VPMAXSD   Y11, Y0, Y0
	VPSUBD    Y11, Y0, Y0
	VPMINSD   Y7, Y0, Y0
	VPSLLD    $const_droppedBits, Y0, Y0
	VPANDN    Y0, Y6, Y0
	VPXOR     Y13, Y3, Y2
	VPSIGND   Y2, Y0, Y0
	VPBLENDVB Y1, Y4, Y0, Y0
	VPOR      Y8, Y0, Y0
	VMOVDQU   Y0, (DI)(DX*4)
	VPADDD    Y9, Y8, Y8
	ADDQ      $8, DX
	CMPQ      DX, CX
	JB        eight
	JMP       rest

greatest:
	VMOVDQU Y10, (DI)(DX*4)
	ADDQ    $8, DX

rest:
	TESTB  $(const_blockCodes-1), DX
	JNZ    greatest
	VPTEST Y5, Y5
	SETEQ  ok+40(FP)
	VZEROUPPER
	RET

// ORDER leaves the lesser of each lane in a, and the greater in b.
#define ORDER(a, b) \
	VPMINSD a, b, Y8 \
	VPMAXSD a, b, b  \
	VMOVDQA Y8, a

// PAIR makes lanes partners whose numbers differ in some bits, for MIRROR and ACROSS.
#define PAIR(bits) \
	FILL(bits, Y8) \
	VPXOR Y8, Y14, Y15

// MIRROR orders each lane of a with its partner of b. The lanes of upper get the greater.
#define MIRROR(a, b, upper) \
	VPERMD   b, Y15, b          \
	VPMINSD  a, b, Y8           \
	VPMAXSD  a, b, Y9           \
	VPBLENDD $upper, Y9, Y8, a  \
	VPBLENDD $upper, Y8, Y9, b  \
	VPERMD   b, Y15, b

// ACROSS orders each lane of a with its partner. The lanes of upper get the greater.
#define ACROSS(a, upper) \
	VPERMD   a, Y15, Y8 \
	VPMAXSD  a, Y8, Y9  \
	VPMINSD  a, Y8, a   \
	VPBLENDD $upper, Y9, a, a

// MERGE is the first step of a bitonic merge: of each two runs the first code is ordered with the
// last, the second with the last but one, and so on.
#define MERGE(bits, upper) \
	PAIR(bits)            \
	MIRROR(Y0, Y7, upper) \
	MIRROR(Y1, Y6, upper) \
	MIRROR(Y2, Y5, upper) \
	MIRROR(Y3, Y4, upper)

// BY_LANES is a later step, for codes that are 8 or 16 apart.
#define BY_LANES(bits, upper) \
	PAIR(bits)        \
	ACROSS(Y0, upper) \
	ACROSS(Y1, upper) \
	ACROSS(Y2, upper) \
	ACROSS(Y3, upper) \
	ACROSS(Y4, upper) \
	ACROSS(Y5, upper) \
	ACROSS(Y6, upper) \
	ACROSS(Y7, upper)

// BY_REGISTERS is the last three steps, for codes that are 4, 2 and 1 apart.
#define BY_REGISTERS \
	ORDER(Y0, Y4); ORDER(Y1, Y5); ORDER(Y2, Y6); ORDER(Y3, Y7) \
	ORDER(Y0, Y2); ORDER(Y1, Y3); ORDER(Y4, Y6); ORDER(Y5, Y7) \
	ORDER(Y0, Y1); ORDER(Y2, Y3); ORDER(Y4, Y5); ORDER(Y6, Y7)

// STORE writes lane l of four registers to 32*l+at(DI).
#define STORE(a, b, c, d, at) \
	VPUNPCKLDQ   b, a, Y8             \
	VPUNPCKHDQ   b, a, Y9             \
	VPUNPCKLDQ   d, c, a              \
	VPUNPCKHDQ   d, c, b              \
	VPUNPCKLQDQ  a, Y8, Y10           \
	VPUNPCKHQDQ  a, Y8, Y11           \
	VPUNPCKLQDQ  b, Y9, Y12           \
	VPUNPCKHQDQ  b, Y9, Y13           \
	VMOVDQU      X10, at(DI)          \
	VMOVDQU      X11, at+32(DI)       \
	VMOVDQU      X12, at+64(DI)       \
	VMOVDQU      X13, at+96(DI)       \
	VEXTRACTI128 $1, Y10, at+128(DI)  \
	VEXTRACTI128 $1, Y11, at+160(DI)  \
	VEXTRACTI128 $1, Y12, at+192(DI)  \
	VEXTRACTI128 $1, Y13, at+224(DI)

// DIFFER lowers each lane of Y10 to the bits in which a and b differ, unless a is above Y11.
#define DIFFER(a, b) \
	VPXOR    a, b, Y8    \
	VPCMPGTD Y11, a, Y9  \
	VPOR     Y8, Y9, Y8  \
	VPMINUD  Y8, Y10, Y10

// func sortBlock(b *codeBlock) (ties bool)
//
// This is Batcher's bitonic sort. The code in lane l of register r counts as number 8*l + r, so
// that most steps order whole registers, and move nothing between lanes.
TEXT ·sortBlock(SB), NOSPLIT, $0-9
	MOVQ    b+0(FP), DI
	LANES(Y14)
	VMOVDQU (DI), Y0
	VMOVDQU 32(DI), Y1
	VMOVDQU 64(DI), Y2
	VMOVDQU 96(DI), Y3
	VMOVDQU 128(DI), Y4
	VMOVDQU 160(DI), Y5
	VMOVDQU 192(DI), Y6
	VMOVDQU 224(DI), Y7

	// Runs of 8, by the network of sortEight.
	ORDER(Y0, Y1); ORDER(Y2, Y3); ORDER(Y4, Y5); ORDER(Y6, Y7)
	ORDER(Y0, Y2); ORDER(Y1, Y3); ORDER(Y4, Y6); ORDER(Y5, Y7)
	ORDER(Y1, Y2); ORDER(Y5, Y6); ORDER(Y0, Y4); ORDER(Y3, Y7)
	ORDER(Y1, Y5); ORDER(Y2, Y6); ORDER(Y2, Y4); ORDER(Y3, Y5)
	ORDER(Y1, Y2); ORDER(Y3, Y4); ORDER(Y5, Y6)

	// Runs of 16.
	MERGE(1, 0xaa)
	BY_REGISTERS

	// Runs of 32.
	MERGE(3, 0xcc)
	BY_LANES(1, 0xaa)
	BY_REGISTERS

	// All 64.
	MERGE(7, 0xf0)
	BY_LANES(2, 0xcc)
	BY_LANES(1, 0xaa)
	BY_REGISTERS

	// The code after one of Y7 is in the next lane of Y0.
	FILL((const_missingCode-1), Y11)
	VPCMPEQD Y10, Y10, Y10
	VPSUBD   Y10, Y14, Y15
	VPERMD   Y0, Y15, Y12
	DIFFER(Y0, Y1); DIFFER(Y1, Y2); DIFFER(Y2, Y3); DIFFER(Y3, Y4)
	DIFFER(Y4, Y5); DIFFER(Y5, Y6); DIFFER(Y6, Y7); DIFFER(Y7, Y12)
	FILL(const_placeMask, Y11)
	VPMINUD  Y10, Y11, Y11
	VPCMPEQD Y10, Y11, Y11
	VPTEST   Y11, Y11
	SETNE    ties+8(FP)

	STORE(Y0, Y1, Y2, Y3, 0)
	STORE(Y4, Y5, Y6, Y7, 16)
	VZEROUPPER
	RET
