# LangGraph's tests use artifacts/python-langgraph, because conda-forge's LangGraph requires an older openai-agents.
channels:
  - conda-forge
dependencies:
  - python=3.11
  - pydantic=2
  - httpx=0.28
  - langgraph=1.1
  - langchain-openai=1.1
