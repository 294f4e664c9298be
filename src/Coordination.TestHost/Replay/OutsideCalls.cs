namespace Coordination.TestHost;

/// <summary>Remembers that a replayed agent has called a refusing client, even if the agent catches the refusal.</summary>
internal sealed class OutsideCalls
{
    private static readonly AsyncLocal<OutsideCalls?> Current = new();

    /// <summary>Describes the first refused call; null if there was none.</summary>
    public string? First { get; private set; }

    public static InvalidOperationException Refuse(string client)
    {
        var text = $"The agent calls {client} outside its context, and the check has refused that call.";
        Current.Value?.First ??= text;
        return new InvalidOperationException(text);
    }

    /// <summary>Applies to the calling flow.</summary>
    public void Watch() => Current.Value = this;
}
