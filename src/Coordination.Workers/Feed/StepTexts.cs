namespace Coordination.Workers;

/// <summary>The texts that one execution of a step publishes, within their limits. Not thread safe.</summary>
internal sealed class StepTexts
{
    public const int MaxTextLength = 256 * 1024;
    public const int MaxTotalLength = 1024 * 1024;
    public const int MaxTexts = LimitDetails.MaxTexts;
    public const int MaxNameLength = 100;

    private readonly OrderedDictionary<string, PublishedText> texts = new(StringComparer.Ordinal);

    /// <summary>The names that this execution has used. <see cref="texts"/> also has those of earlier ones.</summary>
    private readonly HashSet<string> names = new(StringComparer.Ordinal);

    private int length;
    private bool hasTooMany;
    private bool isTooManySent;

    public void Append(string part, string name)
    {
        name = names.Contains(name) ? name : Text.Bounded(name, MaxNameLength);
        if (!names.Contains(name) && names.Count == MaxTexts)
        {
            hasTooMany = true;
            return;
        }

        names.Add(name);
        var text = Named(name);
        var before = text.Length;
        text.Append(part, Math.Min(MaxTextLength - before, MaxTotalLength - length));
        length += text.Length - before;
    }

    /// <summary>Takes into account what earlier executions have stored. Call it before the first <see cref="TakeChanges"/>.</summary>
    public void Recall(IEnumerable<TextChange> stored)
    {
        foreach (var change in stored)
        {
            if (change.Name is null)
            {
                isTooManySent = true;
            }
            else
            {
                Named(change.Name).Recall(change);
            }
        }
    }

    /// <inheritdoc cref="PublishedText.TakeChanges"/>
    public void TakeChanges(List<TextChange> changes, bool isComplete)
    {
        foreach (var text in texts.Values)
        {
            text.TakeChanges(changes, isComplete);
        }

        if (hasTooMany && !isTooManySent)
        {
            changes.Add(new TextChange(TextTypes.Dropped));
            isTooManySent = true;
        }
    }

    public Dictionary<string, string> ToDictionary() =>
        texts.ToDictionary(text => text.Key, text => text.Value.ToString(), StringComparer.Ordinal);

    private PublishedText Named(string name) => texts.TryGetValue(name, out var text) ? text : texts[name] = new PublishedText(name);
}
