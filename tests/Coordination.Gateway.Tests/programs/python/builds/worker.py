"""Serves the build in the first argument."""

from edited import build, echo, support

from coordination import serve

serve([support, echo], defaults=build.defaults)
