# What the checks and tests need. ./test.sh installs it into artifacts/python. Users need only what pyproject.toml lists.
channels:
  - conda-forge
dependencies:
  - python=3.11
  - pydantic=2.14
  - httpx=0.28
  - ruff=0.16
  - mypy=2.3
  - pytest=9.1
  - griffe=1.15
  - jsonschema
  - pip
  - python-build
  - hatchling
  - openai=2.29
  - anthropic=1.4
  - openai-agents=0.10
