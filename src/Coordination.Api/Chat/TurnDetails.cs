using System.Text;
using Coordination.Persistence;

namespace Coordination.Api;

/// <summary>Reads what the message of one turn has besides its text. Each call reads only the journal's new records.</summary>
internal sealed class TurnDetails(ServedTool tool, Guid runId, IUnitOfWorkFactory units)
{
    private const int MaxRecords = 5_000;
    private const int MaxChildren = 100;

    private readonly JournalReader journal = new(units);
    private readonly List<JournalRecord> records = [];
    private (bool HasEnded, IReadOnlyList<UiPart> Parts) ofJournal = (false, []);

    /// <param name="hasEnded">Whether the turn has ended.</param>
    /// <param name="published">Returns the provisional text of a child run.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public async Task<IReadOnlyList<UiPart>> PartsAsync(bool hasEnded, Func<Guid, string> published, CancellationToken cancellationToken)
    {
        var chat = tool.Chat!;
        if (chat.NeedsJournal)
        {
            var added = await journal.OfRunAsync(
                runId,
                records is [.., var last] ? last.Seq : -1,
                MaxRecords - records.Count,
                cancellationToken
            );
            records.AddRange(added);
            if (added.Count > 0 || hasEnded != ofJournal.HasEnded)
                ofJournal = (hasEnded, [.. UiMessage.OfJournal(chat, records, hasEnded)]);
        }
        return [.. ofJournal.Parts, .. chat.ChildText ? await ChildrenAsync(hasEnded ? _ => "" : published, cancellationToken) : []];
    }

    /// <summary>Returns the answers of the turn's caller. If an answer that was given elsewhere has won, the result has that one.</summary>
    public async Task<IReadOnlyList<TurnAnswer>> AnswersAsync(CancellationToken cancellationToken)
    {
        var stored = await units.QueryAsync(
            $"SELECT answers FROM coordination.conversation_turn WHERE run_id = {runId}",
            row => row.TextOrNull("answers"),
            cancellationToken
        );
        List<TurnAnswer> answers = [];
        var given = TurnAnswer.Read(stored is [var lines] ? lines : null);
        // A run keeps only the last answer to a question that was asked again.
        var asked = given.ToLookup(answer => (answer.RunId, answer.StepId, answer.Question.At("questionId").AsString()));
        foreach (var answer in given)
        {
            var id = answer.Question.At("questionId").AsString();
            var counted = await units.QueryAsync(
                $"SELECT body FROM coordination.coord_v1_payloads WHERE run_id = {answer.RunId} AND step_id = {answer.StepId} AND kind = 'answer' AND name = {id}",
                row => UntrustedJson.Parse(Encoding.UTF8.GetBytes(row.Text("body"))),
                cancellationToken
            );
            answers.Add(
                counted is [{ } value] && asked[(answer.RunId, answer.StepId, id)].Take(2).Count() == 1
                    ? answer with
                    {
                        Answer = value,
                    }
                    : answer
            );
        }
        return answers;
    }

    /// <summary>As for the turn itself, a child run's reply replaces what it has published.</summary>
    private async Task<IEnumerable<UiPart>> ChildrenAsync(Func<Guid, string> published, CancellationToken cancellationToken)
    {
        var children = await units.QueryAsync(
            $"""
            SELECT r.run_id, r.name, r.ended_at, r.outputs FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id
            WHERE c.parent_run_id = {runId} AND r.parent_call IS NOT NULL ORDER BY r.accepted_at, r.run_id LIMIT {MaxChildren:literal}
            """,
            row =>
                (
                    Id: row.Id("run_id"),
                    Name: row.Text("name"),
                    Text: row.IsNull("ended_at") ? published(row.Id("run_id")) : ReplyIn(row.TextOrNull("outputs"))
                ),
            cancellationToken
        );
        return children.Where(child => child.Text.Length > 0).Select(child => UiMessage.OfChild(child.Id, child.Name, child.Text));
    }

    /// <summary>Any other output is meant for the calling agent.</summary>
    private string ReplyIn(string? outputs) =>
        UntrustedJson.Parse(Encoding.UTF8.GetBytes(outputs ?? ""))?.AsMembers().ToList() is [{ Value: var output }]
            ? output.AsString() ?? JsonPointer.Find(output, tool.Chat!.Reply)?.AsString() ?? ""
            : "";
}
