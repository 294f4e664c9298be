using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>A contract that a worker in this process serves. A host in the same process knows it before the worker's first announcement.</summary>
internal sealed record LocalContract(string AgentType, string Contract, Func<ContractSchemas?> Schemas);
