using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Host.Exports;

/// <summary>A contract's schemas as a worker announces them, and the same with the names of their types where those are known.</summary>
internal sealed record ExportedContract(string Name, JsonElement? Input, JsonElement? Output)
{
    public JsonElement? TitledInput { get; init; } = Input;

    public JsonElement? TitledOutput { get; init; } = Output;

    public string? AgentType { get; init; }

    /// <summary>The contract with its .NET types, if it comes from an assembly.</summary>
    public AgentContract? Declaration { get; init; }

    /// <summary>The name without its version: <c>payer</c> for <c>payer.v2</c>.</summary>
    public string Stem => Name.LastIndexOf(".v", StringComparison.Ordinal) is var mark and > 0 ? Name[..mark] : Name;

    /// <summary>The agent type, if the name does not tell it.</summary>
    public string? OwnAgentType => AgentType == Stem ? null : AgentType;

    /// <summary>What a module calls it. A new version does not rename the first.</summary>
    public string ShortName => Name == $"{Stem}.v1" ? Stem : Name;
}
