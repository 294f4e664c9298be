using System.Text;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>The text of a turn, and how it differs from what the reader has. Pure.</summary>
internal sealed class TurnText
{
    /// <summary>The default name of <c>AgentContext.Publish</c>. Other texts, such as searches, are no part of the reply.</summary>
    private const string Name = "text";

    private readonly StringBuilder text = new();

    /// <summary>What the reader has, while it may differ from the beginning of <see cref="text"/>.</summary>
    private string? uncompared;
    private int sent;

    public string Whole => text.ToString();

    /// <summary>Takes an event of the text's own run.</summary>
    public void Apply(FeedEvent happened)
    {
        if (happened is { Name: Name, Kind: FeedEventKind.Text })
            text.Append(happened.Text);
        else if (happened is { Name: Name, Kind: FeedEventKind.Replaced })
            Replace(happened.Text ?? "");
    }

    public void Replace(string whole)
    {
        uncompared ??= text.ToString(0, sent);
        text.Clear().Append(whole);
    }

    /// <summary>Returns the event that brings the reader up to date, or null, and counts it as sent.</summary>
    public TurnEvent? TakeChange()
    {
        var (had, from) = (uncompared, uncompared?.Length ?? sent);
        (uncompared, sent) = (null, text.Length);
        if (had is not null && !text.ToString().StartsWith(had, StringComparison.Ordinal))
            return new TurnEvent.Replaced(text.ToString());
        return sent > from ? new TurnEvent.Appended(text.ToString(from, sent - from)) : null;
    }
}
