# LangGraph's tests use artifacts/python-langgraph, because conda-forge's LangGraph requires an older openai-agents.
channels:
  - conda-forge
dependencies:
  - python=3.11
  - pydantic=2
  - httpx=0.28
  - pytest=9.1
  - jsonschema
  - pip
  - hatchling
  - langgraph=1.1
  - langchain=1.2
  - langchain-openai=1.1
