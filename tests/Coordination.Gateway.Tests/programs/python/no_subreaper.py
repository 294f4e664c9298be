"""Starts a command that cannot become a subreaper, as on macOS. A seccomp filter makes that call of `prctl` fail."""

import ctypes
import errno
import os
import platform
import struct
import sys

SET_SECCOMP, SET_CHILD_SUBREAPER, SET_NO_NEW_PRIVILEGES, FILTER_MODE = 22, 36, 38, 2
LOAD, SKIP_UNLESS_EQUAL, RETURN = 0x20, 0x15, 0x06
CALL_OFFSET, ARGUMENT_OFFSET = 0, 16
FAIL, ALLOW = 0x00050000, 0x7FFF0000

rules = [
    (LOAD, 0, 0, CALL_OFFSET),
    (SKIP_UNLESS_EQUAL, 0, 3, {"x86_64": 157, "aarch64": 167}[platform.machine()]),
    (LOAD, 0, 0, ARGUMENT_OFFSET),
    (SKIP_UNLESS_EQUAL, 0, 1, SET_CHILD_SUBREAPER),
    (RETURN, 0, 0, FAIL | errno.EINVAL),
    (RETURN, 0, 0, ALLOW),
]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
program = ctypes.create_string_buffer(struct.pack("HP", len(rules), ctypes.addressof(code)))
prctl = ctypes.CDLL(None).prctl
prctl.argtypes = [ctypes.c_int, *[ctypes.c_ulong] * 4]
assert prctl(SET_NO_NEW_PRIVILEGES, 1, 0, 0, 0) == 0
assert prctl(SET_SECCOMP, FILTER_MODE, ctypes.addressof(program), 0, 0) == 0
assert prctl(SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0
os.execv(sys.argv[1], sys.argv[1:])
