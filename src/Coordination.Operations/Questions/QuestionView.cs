using System.ComponentModel;
using System.Text.Json;

namespace Coordination.Monitor;

/// <summary>A question an agent asks a person. Options: the answers its schema allows, where it names them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QuestionView(string Text, IReadOnlyList<string>? Options, DateTimeOffset? AskedAt)
{
    /// <summary>JSON Schema of the answer; null: anything will do.</summary>
    public JsonElement? Schema { get; init; }
}
