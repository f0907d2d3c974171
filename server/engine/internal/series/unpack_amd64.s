#include "go_asm.h"
#include "textflag.h"

// CODES loads the two pairs of codes at the offsets a and b into y.
#define CODES(a, b, shifts, y) \
	VPBROADCASTQ (SI)(a*1), y   \
	VPBROADCASTQ (SI)(b*1), Y2  \
	VPBLENDD     $0xf0, Y2, y, y \
	VPSRLVQ      shifts, y, y   \
	VPAND        Y10, y, y

// DECIMALS and INTEGERS replace the codes in y by their words.
#define DECIMALS(y) \
	VPOR         Y14, y, y   \
	VSUBPD       Y14, y, y   \
	VFMADD213PD  Y11, Y12, y \
	VMULPD       Y7, y, Y2   \
	VFNMADD231PD Y13, Y2, y  \
	VFMADD213PD  Y2, Y7, y

#define INTEGERS(y) \
	VPMULUDQ Y12, y, y \
	VPADDQ   Y11, y, y

// GROUPS stores groups of eight words, and leaves the last group in Y0 and Y1.
#define GROUPS(label, words) \
label: \
	CODES(R8, R9, Y8, Y0)   \
	CODES(R10, R11, Y9, Y1) \
	words(Y0)               \
	words(Y1)               \
	SUBQ    $8, CX          \
	JLE     last            \
	VMOVUPD Y0, (DI)        \
	VMOVUPD Y1, 32(DI)      \
	ADDQ    DX, SI          \
	ADDQ    $64, DI         \
	JMP     label

// SHIFTS computes where four codes are within the loads of their pairs.
#define SHIFTS(at, y) \
	VPMULUDQ (unpackLanes_pairs+at)(BX), Y0, y \
	VPADDQ   Y1, y, y \
	VPAND    Y3, y, y \
	VPADDQ   Y2, y, y

// func unpack(dst *uint64, codes unsafe.Pointer, n int, u *unpacking, constants *unpackLanes)
TEXT ·unpack(SB), NOSPLIT, $0-40
	MOVQ         dst+0(FP), DI
	MOVQ         codes+8(FP), SI
	MOVQ         n+16(FP), CX
	MOVQ         u+24(FP), AX
	MOVQ         constants+32(FP), BX
	MOVQ         unpacking_width(AX), DX
	MOVQ         unpacking_bit(AX), R8
	LEAQ         (R8)(DX*2), R9
	LEAQ         (R8)(DX*4), R10
	LEAQ         (R9)(DX*4), R11
	SHRQ         $3, R8
	SHRQ         $3, R9
	SHRQ         $3, R10
	SHRQ         $3, R11
	VPBROADCASTQ unpacking_width(AX), Y0
	VPBROADCASTQ unpacking_bit(AX), Y1
	VPSLLDQ      $8, Y0, Y2
	VPBROADCASTQ unpackLanes_inByte(BX), Y3
	SHIFTS(0, Y8)
	SHIFTS(32, Y9)
	VPBROADCASTQ unpacking_mask(AX), Y10
	VPBROADCASTQ unpacking_base(AX), Y11
	VPBROADCASTQ unpacking_step(AX), Y12
	CMPQ         unpacking_scale(AX), $0
	JEQ          integers
	VBROADCASTSD unpacking_scale(AX), Y13
	VBROADCASTSD unpacking_reciprocal(AX), Y7
	VBROADCASTSD unpackLanes_magic(BX), Y14
	GROUPS(decimals, DECIMALS)
	GROUPS(integers, INTEGERS)

last:
	NEGQ       CX
	VMOVDQU    unpackLanes_stored(BX)(CX*8), Y2
	VMOVDQU    (unpackLanes_stored+32)(BX)(CX*8), Y3
	VPMASKMOVQ Y0, Y2, (DI)
	VPMASKMOVQ Y1, Y3, 32(DI)
	VZEROUPPER
	RET
