namespace Coordination.Workers;

/// <summary>Says which calls of a tool a person must approve first: <c>new ToolApproval((int cents) => cents > 500)</c>.</summary>
/// <param name="when">
/// Returns true for a call that needs approval. Its parameters are some of the function's, with the same names and types, and get the same values. If it
/// throws or its arguments cannot be read, a person is asked.
/// </param>
public sealed class ToolApproval(Delegate when)
{
    /// <inheritdoc cref="PersonQuestion{T}.Assignee"/>
    public string? Assignee { get; init; }

    /// <inheritdoc cref="PersonQuestion{T}.Default"/>
    public (TimeSpan After, bool Answer)? Default { get; init; }

    internal Delegate When { get; } = when ?? throw new ArgumentNullException(nameof(when));
}
