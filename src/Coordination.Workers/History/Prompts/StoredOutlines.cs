namespace Coordination.Workers;

/// <summary>Writes and reads the outlines of a step's prompts, so that a growing conversation stores each message once. The scheduler's lock guards it.</summary>
internal sealed class StoredOutlines(StepHistory history)
{
    private const int MaxBases = 16;

    /// <summary>The latest outline of each conversation. The most recently used is the last.</summary>
    private List<(int Number, StoredPart[] Parts)> Bases =>
        field ??= [
            .. history
                .LoadedNamed(RequestKind.Model, JournalKind.ModelName)
                .Where(state => state.Request.Outline is not null && state.Number > history.IndexedAt)
                .TakeLast(MaxBases)
                .Select(state => (state.Number, PartsOf(state.Request))),
        ];

    /// <param name="number">The new request.</param>
    /// <param name="prompt">Its prompt.</param>
    /// <param name="willBeStored">False during a replay, which may still abandon the request.</param>
    public StoredOutline Add(int number, PromptOutline prompt, bool willBeStored)
    {
        Bases.RemoveAll(one => one.Number <= history.IndexedAt);
        StoredPart[] parts = [.. prompt.Parts.Select(part => part.Stored)];
        var (index, from, to) = Bases
            .Select((one, index) => LongestRun(one.Parts, parts) is var run ? (index, run.From, run.To) : default)
            .DefaultIfEmpty()
            .MaxBy(run => run.To - run.From);
        var outline = new StoredOutline(
            prompt.Masked,
            prompt.WithoutInstructions,
            [.. parts[..from].Concat(parts[to..]).Select(part => part.Text)]
        )
        {
            Particulars = prompt.Particulars,
            Base = to == 0 ? 0 : Bases[index].Number,
            From = from,
            To = to,
        };
        if (willBeStored)
        {
            if (to > 0 && to == Bases[index].Parts.Length)
            {
                Bases.RemoveAt(index);
            }

            Bases.RemoveRange(0, Math.Max(0, Bases.Count + 1 - MaxBases));
            Bases.Add((number, parts));
        }

        return outline;
    }

    /// <summary>Returns the parts of a request that has an outline; none if its bases are damaged.</summary>
    public StoredPart[] PartsOf(Request request)
    {
        var parts = new StoredPart[request.Outline!.Parts.Length + request.Outline.To - request.Outline.From];
        var (from, to) = (0, parts.Length);
        for (var current = request; from < to; )
        {
            if (current?.Outline is not { } outline || to > outline.Parts.Length + outline.To - outline.From)
            {
                return [];
            }

            for (var i = from; i < Math.Min(to, outline.From); i++)
            {
                parts[i] = new(outline.Parts[i]);
            }

            for (var i = Math.Max(from, outline.To); i < to; i++)
            {
                parts[i] = new(outline.Parts[outline.From + i - outline.To]);
            }

            (from, to) = (Math.Max(from, outline.From), Math.Min(to, outline.To));
            current = outline.Base < current.Number ? history.Find(outline.Base)?.Request : null;
        }

        return parts;
    }

    /// <summary>Whether a new prompt has what the recorded call has left in a framework's memory: its last message once more, or an answer after it.</summary>
    public bool ShowMemory(Request recorded, Request added)
    {
        if (recorded.Outline is null || added.Outline is null || recorded.Branch != added.Branch)
        {
            return false;
        }

        var (before, now) = (MessagesOf(recorded), MessagesOf(added));
        return before is [.., var last]
            && now.Count > before.Count
            && now.Take(before.Count).SequenceEqual(before, StringComparer.Ordinal)
            && (now.Skip(before.Count).Contains(last, StringComparer.Ordinal) || now[before.Count][0] == (char)PartRole.Assistant);
    }

    private static (int From, int To) LongestRun(StoredPart[] earlier, StoredPart[] parts)
    {
        var (best, start) = ((From: 0, To: 0), 0);
        for (var i = 0; i < Math.Min(earlier.Length, parts.Length); i++)
        {
            start = earlier[i] == parts[i] ? start : i + 1;
            best = i + 1 - start > best.To - best.From ? (start, i + 1) : best;
        }

        return best;
    }

    private List<string> MessagesOf(Request request) =>
        [.. PartsOf(request).Skip(PromptOutline.OptionParts).Where(part => !StoredPart.IsInstruction(part.Role)).Select(part => part.Head)];
}
