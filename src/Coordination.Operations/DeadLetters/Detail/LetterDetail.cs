using System.ComponentModel;
using Coordination.Persistence;

namespace Coordination.Monitor;

/// <summary>Everything that may be shown of a parked message.</summary>
/// <param name="Letter">Its row.</param>
/// <param name="Failures">The first ten failed attempts and the last ten.</param>
/// <param name="Headers">Without secrets.</param>
/// <param name="Body">The text, or <c>base64:</c> and what is no text; null without the right to see it.</param>
/// <param name="BodyHidden">The viewer may not see it.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="Contract">The contract its body is checked against when it is edited; null: none that is known.</param>
/// <param name="TraceId">The trace it belongs to.</param>
/// <param name="History">It and all it replaces or that replaced it, the oldest first.</param>
/// <param name="Actions">What the viewer may do.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LetterDetail(
    LetterRow Letter,
    IReadOnlyList<FailedAttempt> Failures,
    IReadOnlyDictionary<string, string> Headers,
    string? Body,
    bool BodyHidden,
    int Bytes,
    string? Contract,
    string? TraceId,
    IReadOnlyList<LetterRow> History,
    IReadOnlyList<ActionOffer> Actions
);
