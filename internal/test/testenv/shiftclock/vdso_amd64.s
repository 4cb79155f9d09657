//go:build simulation

#include "textflag.h"

GLOBL kernelGettime<>(SB), NOPTR, $8

// int gettime(int clock, struct timespec *result), called like a C function.
TEXT gettime<>(SB), NOSPLIT|NOFRAME, $0
	PUSHQ DI
	PUSHQ SI
	PUSHQ SI // aligns the stack
	MOVQ  kernelGettime<>(SB), AX
	CALL  AX
	POPQ  SI
	POPQ  SI
	POPQ  DI

	// AX = the result in nanoseconds + offsets[clock]
	MOVQ  0(SI), AX
	IMULQ $1000000000, AX
	ADDQ  8(SI), AX
	LEAQ  ·offsets(SB), CX
	ADDQ  (CX)(DI*8), AX

	MOVQ $1000000000, CX
	XORL DX, DX
	DIVQ CX
	MOVQ AX, 0(SI)
	MOVQ DX, 8(SI)
	XORL AX, AX
	RET

// func install() bool
TEXT ·install(SB), NOSPLIT, $0-1
	MOVQ  runtime·vdsoClockgettimeSym(SB), AX
	TESTQ AX, AX
	SETNE ret+0(FP)
	JEQ   done
	MOVQ  AX, kernelGettime<>(SB)
	LEAQ  gettime<>(SB), AX
	MOVQ  AX, runtime·vdsoClockgettimeSym(SB)

done:
	RET
