using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Registry;

namespace Coordination.Operations;

/// <summary>Deprecates, retires and restores contracts, and accepts their schema changes, for an operator. Each change commits together with its audit entry.</summary>
internal sealed class ContractService(ContractReads contracts, AuditTrail audit, TimeProvider time)
{
    /// <summary>Finds a contract. The agent type is needed only if several types have announced the contract.</summary>
    /// <exception cref="Refusal">There is no such contract, or more than one.</exception>
    public async Task<ContractView> FindAsync(string? agentType, string contract, CancellationToken cancellationToken)
    {
        Check(new ContractDeprecation { Contract = contract });
        if (agentType is not null && PlainText.Fault(agentType) is { } fault)
            throw Invalid("agentType", fault);
        return await contracts.ListAsync(agentType, contract, cancellationToken) switch
        {
            [var only] => only,
            [] => throw Refusal.NotFound(
                $"No agent{(agentType is null ? "" : $" of type '{Text.Bounded(agentType, 64)}'")} has announced contract '{contract}'"
            ),
            var several => throw Invalid(
                "agentType",
                $"Several agent types have contract '{contract}'. Name one of them: {string.Join(", ", several.Take(20).Select(one => one.AgentType))}."
            ),
        };
    }

    /// <exception cref="Refusal">The day or the successor is invalid, or the contract is retired.</exception>
    public Task<ContractView> DeprecateAsync(
        Viewer viewer,
        ContractView contract,
        string? retiresOn,
        string? successor,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        Check(
            new ContractDeprecation
            {
                Contract = contract.Contract,
                RetiresOn = retiresOn,
                Successor = successor,
            }
        );
        var retiredFrom = Deprecations.StartOf(retiresOn);
        // A mistyped year must not reject every plan at once.
        if (retiredFrom <= time.GetUtcNow())
            throw Invalid("retiresOn", $"{retiresOn} has already begun in UTC. Name a later day, or retire the contract now.");
        return ChangeAsync(
            new(
                viewer,
                AuditKind.ContractDeprecate,
                Target(contract),
                null,
                "done",
                reason,
                $"retires on {retiresOn ?? "no set day"}, successor {successor ?? "none"}"
            ),
            contract,
            contract.State == ContractView.Retired ? $"Contract '{contract.Contract}' is retired. Restore it first." : null,
            work => ContractStore.Deprecate(work, contract.Key, retiredFrom, successor),
            cancellationToken
        );
    }

    /// <exception cref="Refusal">The successor is invalid.</exception>
    public Task<ContractView> RetireAsync(
        Viewer viewer,
        ContractView contract,
        string? successor,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        Check(new ContractDeprecation { Contract = contract.Contract, Successor = successor });
        return ChangeAsync(
            new(
                viewer,
                AuditKind.ContractRetire,
                Target(contract),
                null,
                "done",
                reason,
                $"successor {successor ?? contract.Successor ?? "none"}"
            ),
            contract,
            obstacle: null,
            work => ContractStore.Retire(work, contract.Key, successor),
            cancellationToken
        );
    }

    /// <exception cref="Refusal">The contract is active.</exception>
    public Task<ContractView> RestoreAsync(Viewer viewer, ContractView contract, string? reason, CancellationToken cancellationToken) =>
        ChangeAsync(
            new(viewer, AuditKind.ContractRestore, Target(contract), null, "done", reason, $"it was {contract.State}"),
            contract,
            contract.State == ContractView.Active ? $"Contract '{contract.Contract}' is neither deprecated nor retired." : null,
            work => ContractStore.Restore(work, contract.Key),
            cancellationToken
        );

    /// <summary>Accepts the changed schema with this hash, so that a change which the operator has not seen stays open.</summary>
    /// <exception cref="Refusal">The contract has no such open change.</exception>
    public Task<ContractView> AcceptAsync(
        Viewer viewer,
        ContractView contract,
        string hash,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        var change = contract.Changes.FirstOrDefault(one => one.Hash == hash);
        var detail = Text.Bounded($"{hash}: {string.Join("; ", change?.Differences ?? [])}", 2_000);
        return ChangeAsync(
            new(viewer, AuditKind.ContractAccept, Target(contract), null, "done", reason, detail),
            contract,
            change is null ? $"Contract '{contract.Contract}' has no open schema change '{Text.Bounded(hash, 32)}'." : null,
            work => ContractStore.Accept(work, contract.Key, hash),
            cancellationToken
        );
    }

    private async Task<ContractView> ChangeAsync(
        AuditEntry entry,
        ContractView contract,
        string? obstacle,
        Action<IUnitOfWork> change,
        CancellationToken cancellationToken
    )
    {
        await audit.ChangeAsync(
            entry,
            work =>
            {
                if (obstacle is not null)
                    throw Refusal.Conflict(obstacle);
                change(work);
                return Task.FromResult<AuditEntry?>(entry);
            },
            cancellationToken
        );
        return await FindAsync(contract.AgentType, contract.Contract, cancellationToken);
    }

    private static string Target(ContractView contract) => $"contract {contract.Contract} of agent type {contract.AgentType}";

    private static void Check(ContractDeprecation deprecation)
    {
        if (Deprecations.Fault(deprecation) is { } fault)
            throw Invalid(fault[..fault.IndexOf(' ')], fault);
    }

    private static Refusal Invalid(string member, string message) =>
        Refusal.BadRequest("The request is invalid", new BodyProblem("BAD_REQUEST", member, message));
}
