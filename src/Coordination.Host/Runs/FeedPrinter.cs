using Coordination.Workers;

namespace Coordination.Host.Runs;

/// <summary>Turns a feed into whole lines that each name their run and step, so that parallel texts stay readable.</summary>
/// <param name="watched">The watched run, or the run that it joined.</param>
/// <param name="print">Prints a line, and neutralizes its control characters.</param>
/// <param name="textOnly">Whether to omit everything but published text and gaps.</param>
internal sealed class FeedPrinter(Guid watched, Action<string> print, bool textOnly)
{
    private const int Width = 100;

    private readonly Dictionary<Guid, string> children = [];
    private readonly OrderedDictionary<(Guid Run, string? Step, string? Name), Unfinished> unfinished = [];

    public void Add(FeedEvent item)
    {
        if (item.RunId != watched && !children.ContainsKey(item.RunId))
            children[item.RunId] = $"{(item is { Kind: FeedEventKind.Run, Name: { } name } ? name : "child")}#{children.Count + 1}";
        if (item.Kind is FeedEventKind.Text or FeedEventKind.Replaced)
        {
            AddText(item);
            return;
        }

        if (item.Kind is not FeedEventKind.Progress)
            Flush(text =>
                item.Kind is FeedEventKind.End or FeedEventKind.Gap || (text.Last.RunId, text.Last.StepId) == (item.RunId, item.StepId)
            );
        if (!textOnly || item.Kind is FeedEventKind.Gap)
            print($"{LabelOf(item)}: {Describe(item)}".TrimEnd().ReplaceLineEndings(" "));
    }

    /// <summary>Prints the unfinished lines that have not grown since the previous call.</summary>
    public void FlushIdle()
    {
        Flush(text => text.IsIdle);
        foreach (var text in unfinished.Values)
            text.IsIdle = true;
    }

    public void FlushAll() => Flush(_ => true);

    private void AddText(FeedEvent item)
    {
        var key = (item.RunId, item.StepId, item.Name);
        unfinished.Remove(key, out var before);
        if (item.Kind is FeedEventKind.Replaced)
        {
            before = null;
            print($"{LabelOf(item)}: the text was replaced{(string.IsNullOrEmpty(item.Text) ? " and is empty" : " by")}");
        }

        var rest = (before?.Text + item.Text).AsSpan();
        while (LineEnd(rest) is { } end)
        {
            Print(item, rest[..end]);
            rest = rest[(rest[end] is '\n' or ' ' ? end + 1 : end)..];
        }
        if (!rest.IsEmpty)
            unfinished[key] = new Unfinished(item, rest.ToString());
    }

    /// <summary>Where the first line ends: at a line break, else at the last space that fits. Null if the line may still grow.</summary>
    private static int? LineEnd(ReadOnlySpan<char> text)
    {
        var first = text[..Math.Min(text.Length, Width + 1)];
        if (first.IndexOf('\n') is >= 0 and var lineBreak)
            return lineBreak;
        if (text.Length <= Width)
            return null;
        if (first.LastIndexOf(' ') is > 0 and var space)
            return space;
        return char.IsLowSurrogate(text[Width]) ? Width - 1 : Width;
    }

    private void Flush(Func<Unfinished, bool> isDue)
    {
        foreach (var (key, text) in unfinished.Where(one => isDue(one.Value)).ToList())
        {
            Print(text.Last, text.Text);
            unfinished.Remove(key);
        }
    }

    private void Print(FeedEvent source, ReadOnlySpan<char> line) => print($"{LabelOf(source)} | {line.TrimEnd('\r')}");

    private string LabelOf(FeedEvent item)
    {
        var place = string.Join('/', new[] { children.GetValueOrDefault(item.RunId), item.StepId }.OfType<string>());
        var name = item is { Kind: FeedEventKind.Text or FeedEventKind.Replaced or FeedEventKind.Gap, Name: not (null or "text") }
            ? $" ({item.Name})"
            : "";
        return place.Length == 0 ? "run" : (place + name).ReplaceLineEndings(" ");
    }

    private string Describe(FeedEvent item) =>
        item switch
        {
            { Kind: FeedEventKind.Progress } => $"progress {(item.Percent is { } percent ? $"{percent} % " : "")}{item.Text}",
            { Kind: FeedEventKind.Question, BallotId: { } ballot } =>
                $"waits for a decision (`{RunPrinter.BallotCommand(ballot)}`) {item.Text}",
            { Kind: FeedEventKind.Question } => $"asks '{item.QuestionId}': {item.Text}",
            { Kind: FeedEventKind.Gap } => $"part of the feed is missing ({item.Reason}) {item.Text}",
            _ => item.Status
                + (item.Reason is null ? "" : $", {item.Reason}")
                + (item.Kind is FeedEventKind.Run && item.RunId != watched ? $" (run {item.RunId})" : ""),
        };

    private sealed record Unfinished(FeedEvent Last, string Text)
    {
        public bool IsIdle { get; set; }
    }
}
