using System.ComponentModel;

namespace Coordination.Contracts;

/// <summary>
/// Declares the name and version of a message contract. The name and <see cref="Major"/> never change after a release; a breaking change is
/// a new type with the next major version. <see cref="Minor"/> increases with every additive, optional change.
/// </summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ContractAttribute(string name, int major, int minor) : Attribute
{
    /// <summary>The name in kebab case, for example <c>run.submit</c>.</summary>
    public string Name { get; } = name;

    /// <summary>The major version, from 1. Different major versions are incompatible.</summary>
    public int Major { get; } = major;

    /// <summary>The minor version, from 0. It counts the additive changes within the major version.</summary>
    public int Minor { get; } = minor;
}
