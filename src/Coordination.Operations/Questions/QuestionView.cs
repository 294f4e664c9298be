using System.ComponentModel;
using System.Text.Json;

namespace Coordination.Monitor;

/// <summary>A question an agent asks a person. Options: the answers its schema allows, where it names them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QuestionView(string Text, IReadOnlyList<string>? Options, DateTimeOffset? AskedAt)
{
    /// <summary>JSON Schema of the answer; null: anything will do.</summary>
    public JsonElement? Schema { get; init; }

    /// <summary>The data that the person decides on, as indented JSON; null if there is none.</summary>
    public string? Subject { get; init; }

    /// <summary>Who should answer; null if the agent has named nobody.</summary>
    public string? Assignee { get; init; }

    /// <summary>The answer that applies if nobody answers in time, as JSON text; null if the step fails then.</summary>
    public string? DefaultAnswer { get; init; }
}
