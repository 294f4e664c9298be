using System.ComponentModel;

namespace Coordination.Contracts;

/// <summary>Describes a message contract of this build.</summary>
/// <param name="Type">The record type of the message.</param>
/// <param name="Name">The name in kebab case, for example <c>run.submit</c>.</param>
/// <param name="Major">The major version, from 1. Different major versions are incompatible.</param>
/// <param name="Minor">The minor version, from 0. It counts the additive changes within the major version.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ContractInfo(Type Type, string Name, int Major, int Minor)
{
    /// <summary>The id on the wire, which consists of the name and the major version, for example <c>run.submit.v1</c>.</summary>
    public string Id => $"{Name}.v{Major}";
}
