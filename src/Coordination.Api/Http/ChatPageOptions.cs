namespace Coordination.Api;

/// <summary>What a chat page may send and see besides text. By default, that is nothing.</summary>
public sealed class ChatPageOptions
{
    internal ChatPageOptions() { }

    /// <summary>A JSON pointer to the member of the input that gets a message's files, each with <c>mediaType</c>, <c>url</c> and <c>filename</c>.</summary>
    public string? Files { get; set; }

    /// <summary>The media types of those files. Default: PNG, JPEG, WebP and GIF.</summary>
    public IList<string> FileTypes { get; } = [];

    /// <summary>The tools whose calls by a model, and their results, the page sees. <c>*</c> stands for all.</summary>
    public IList<string> Tools { get; } = [];

    /// <summary>The shown values that the page gets as data parts. <c>*</c> stands for all.</summary>
    public IList<string> Data { get; } = [];

    /// <summary>Whether the page sees the reasoning of the agent's model calls.</summary>
    public bool Reasoning { get; set; }

    /// <summary>Whether the page sees the text of the turn's child runs.</summary>
    public bool ChildText { get; set; }

    /// <summary>Whether the page sees that a turn waits for staff.</summary>
    public bool StaffWait { get; set; }

    internal object EntryOf(string text, string reply) =>
        new
        {
            text,
            reply,
            Files,
            fileTypes = FileTypes.Count > 0 ? FileTypes : null,
            show = new
            {
                Tools,
                Data,
                Reasoning,
                ChildText,
                StaffWait,
            },
        };
}
