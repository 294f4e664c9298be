using System.Globalization;

namespace Coordination.Workers;

/// <summary>
/// Numbers the uses of one question id within an attempt, so that one answer does not approve several things. The first use is <c>id</c>, whatever its
/// text. Each later use with another text is <c>id#2</c>, <c>id#3</c> and so on. A replay skips the questions inside finished effects, and parallel
/// tool calls may arrive in another order. So the journal records which text, effect and tool call had which number.
/// </summary>
/// <param name="journal">Null for an inline agent.</param>
internal sealed class QuestionIds(StepJournal? journal)
{
    private const int MaxLength = 100;

    private readonly Lock gate = new();
    private readonly List<Use> used = [];
    private readonly List<Use> recorded = [];

    public static string Numbered(string id, int number) =>
        number == 1 ? id
        : $"{id}#{number}" is { Length: <= MaxLength } numbered ? numbered
        : $"{id[..60]}~{Digest.Of(id)}#{number}";

    /// <summary>The id under which this use of a question is asked and answered.</summary>
    public string Of(string id, string question)
    {
        var (text, effect, siblings) = (Digest.Of(question), EffectScope.Current?.Key ?? "-", ToolCall.SiblingIds);
        lock (gate)
        {
            var mine = used.FindAll(use => use.Id == id);
            if (mine.Find(use => use.Text == text) is not { } found)
            {
                var free = recorded.FindAll(use => use.Id == id && !mine.Exists(other => other.Number == use.Number));
                var number = free.Find(use => use.Text == text)?.Number ?? mine.Select(use => use.Number).DefaultIfEmpty().Max() + 1;
                while (
                    free.Exists(use => use.Number == number && use.Text != text && (use.Effect != effect || siblings.Contains(use.Call)))
                )
                {
                    number++;
                }

                used.Add(found = new Use(id, number, text, effect, ToolCall.CurrentId ?? "-") { HasSiblings = siblings.Count > 0 });
            }

            return found.FullId;
        }
    }

    /// <summary>Records the numbers of an id that is about to be asked. A question that stands alone needs no record.</summary>
    public void Record(string id)
    {
        lock (gate)
        {
            var mine = used.FindAll(use => use.Id == id);
            if (mine.Exists(use => use.Number > 1 || use.Effect != "-" || use.HasSiblings))
            {
                foreach (var use in mine.Where(use => !recorded.Contains(use with { HasSiblings = false })))
                {
                    journal?.AddLater(
                        journal.Decision(JournalKind.QuestionTool, $"{use.Number} {use.Text} {use.Effect} {use.Call} {use.Id}")
                    );
                    Remember(use);
                }
            }
        }
    }

    public void Replay(IEnumerable<JournalRecord> records)
    {
        lock (gate)
        {
            foreach (var record in records.Where(JournalKind.IsQuestionNumber))
            {
                if (record.Detail?.Split(' ', 5) is [var number, var text, var effect, var call, var id])
                {
                    Remember(new Use(id, int.Parse(number, CultureInfo.InvariantCulture), text, effect, call));
                }
            }
        }
    }

    private void Remember(Use use)
    {
        recorded.RemoveAll(other => (other.Id, other.Number) == (use.Id, use.Number));
        recorded.Add(use with { HasSiblings = false });
    }

    private sealed record Use(string Id, int Number, string Text, string Effect, string Call)
    {
        public bool HasSiblings { get; init; }

        public string FullId => Numbered(Id, Number);
    }
}
