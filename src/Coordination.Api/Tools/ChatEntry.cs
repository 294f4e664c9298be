namespace Coordination.Api;

/// <summary>The member <c>chat</c> of an entry.</summary>
/// <param name="Text">A JSON pointer to the user's text in the agent's input.</param>
/// <param name="Reply">A JSON pointer to the reply in its output.</param>
internal sealed record ChatEntry(string Text, string Reply)
{
    private const string All = "*";
    private static readonly string[] Images = ["image/png", "image/jpeg", "image/webp", "image/gif"];

    /// <summary>A JSON pointer to the list of files in the input; null if the agent takes none.</summary>
    public string? Files { get; init; }
    public IReadOnlyList<string> FileTypes { get; init; } = [];

    /// <summary>The tools whose calls and results the page sees.</summary>
    public IReadOnlyList<string> Tools { get; init; } = [];

    /// <summary>The shown values that the page gets as data parts.</summary>
    public IReadOnlyList<string> Data { get; init; } = [];
    public bool Reasoning { get; init; }
    public bool ChildText { get; init; }
    public bool StaffWait { get; init; }

    public bool NeedsJournal => Reasoning || Tools.Count > 0 || Data.Count > 0;

    public bool ShowsTool(string name) => Tools.Any(listed => listed == name || listed == All);

    public bool ShowsData(string name) => Data.Any(listed => listed == name || listed == All);

    /// <summary>Returns null if the entry has no chat.</summary>
    public static ChatEntry? Read(StrictObject entry)
    {
        if (entry.OptionalObject("chat", "the settings of a chat", ["text", "reply", "files", "fileTypes", "show"]) is not { } json)
            return null;
        var show = json.OptionalObject("show", "what a chat page sees", ["tools", "data", "reasoning", "childText", "staffWait"]);
        var chat = new ChatEntry(json.RequiredText("text"), json.RequiredText("reply"))
        {
            Files = json.Text("files"),
            FileTypes = json.Texts("fileTypes") is { Length: > 0 } types ? types : Images,
            Tools = show?.Texts("tools") ?? [],
            Data = show?.Texts("data") ?? [],
            Reasoning = show?.Flag("reasoning") ?? false,
            ChildText = show?.Flag("childText") ?? false,
            StaffWait = show?.Flag("staffWait") ?? false,
        };
        if (!IsMember(chat.Text))
            json.Fault("text", "must be a JSON pointer to a member of the input, such as \"/prompt\"");
        if (JsonPointer.Fault(chat.Reply) is not null)
            json.Fault("reply", "must be a JSON pointer into the output, such as \"/text\"");
        if (chat.Files is { } files && (!IsMember(files) || Contains(files, chat.Text) || Contains(chat.Text, files)))
            json.Fault("files", "must be a JSON pointer to another member of the input, such as \"/files\"");
        if (chat.FileTypes.Any(type => type.Split('/') is not [[_, ..], [_, ..]] || type.Contains('*')))
            json.Fault("fileTypes", "must list whole media types, such as \"image/png\"");
        if (chat.Files is null && json.Json("fileTypes") is not null)
            json.Fault("fileTypes", "needs the member files");
        return chat;
    }

    private static bool IsMember(string pointer) => pointer.Length > 0 && JsonPointer.Fault(pointer) is null;

    private static bool Contains(string outer, string inner) => $"{inner}/".StartsWith($"{outer}/", StringComparison.Ordinal);
}
