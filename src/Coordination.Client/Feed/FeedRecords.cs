namespace Coordination.Client;

/// <summary>Asks for the events of a run and its descendants that have a higher number than <paramref name="After"/>.</summary>
internal sealed record FeedRequest(Guid RunId, long After);

/// <summary>The answer to a <see cref="FeedRequest"/>.</summary>
/// <param name="RunId">The requested run, or the run that it joined.</param>
/// <param name="Head">The number of the last event of the run's tree, before the rows were read.</param>
/// <param name="Rows">The next events. There may be more.</param>
internal sealed record FeedPage(Guid RunId, long Head, List<FeedRow> Rows);

/// <summary>One write of an attempt.</summary>
/// <param name="Claim">The attempt's claim.</param>
/// <param name="Epoch">The claim's epoch.</param>
/// <param name="Number">Rises with each write of this epoch, so that a write whose outcome is unknown can be repeated.</param>
/// <param name="Type">One of <see cref="TextTypes"/>.</param>
/// <param name="Name">The text's name.</param>
/// <param name="Text">A part, or the whole text.</param>
internal sealed record FeedWrite(Guid Claim, long Epoch, long Number, string Type, string? Name, string? Text);

/// <summary>A change of a step's text. A drop without a name concerns the whole step.</summary>
internal sealed record TextChange(string Type, string? Name = null, string? Text = null);

/// <summary>The types of a <see cref="TextChange"/>, as they are stored.</summary>
internal static class TextTypes
{
    /// <summary>The attempt becomes the step's writer. No event is stored.</summary>
    public const string Open = "open";

    /// <summary>The attempt has delivered all its text. No event is stored.</summary>
    public const string Close = "close";

    public const string Text = "text";
    public const string Replaced = "replaced";
    public const string Dropped = "dropped";

    /// <summary>Takes the place of a text's last event when retention deletes the text.</summary>
    public const string Expired = "expired";
}
