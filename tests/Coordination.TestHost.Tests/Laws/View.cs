using Coordination.Operations;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using OpenQuestion = Coordination.Workers.OpenQuestion;

namespace Coordination.TestHost.Tests.Laws;

internal sealed record Turn(Channel Channel, int Number, int Request, Guid RunId, TurnStatus Status)
{
    public bool IsOpen => Status is TurnStatus.Queued or TurnStatus.Running;
}

/// <summary>What the public clients show of one customer.</summary>
/// <param name="Turns">The turns of both conversations, each in its order.</param>
/// <param name="Runs">The runs that exist.</param>
/// <param name="Questions">The open questions of the runs that have not ended.</param>
internal sealed record View(IReadOnlyList<Turn> Turns, IReadOnlyDictionary<Guid, RunInfo> Runs, IReadOnlyList<OpenQuestion> Questions)
{
    public static readonly View Empty = new([], new Dictionary<Guid, RunInfo>(), []);

    /// <summary>The runs that have ended early although their step has completed, because its result crossed the cancellation.</summary>
    public IReadOnlyList<Guid> CompletedAnyway { get; init; } = [];

    public Turn? TurnOf(Request request) => Turns.FirstOrDefault(turn => turn.Request == request.Number);

    /// <summary>Returns the earlier turns of a turn's conversation, in their order.</summary>
    public IEnumerable<Turn> Before(Turn own) => Turns.Where(turn => turn.Channel == own.Channel && turn.Number < own.Number);

    public bool IsBusy(Channel channel) => Turns.Any(turn => turn.Channel == channel && turn.IsOpen);

    /// <summary>Reads in the order of a run's life, so that a view of a working product does not look settled.</summary>
    public static async Task<View> ReadAsync(
        RunClient runs,
        IServiceProvider operators,
        string customer,
        IEnumerable<Guid> runIds,
        CancellationToken token
    )
    {
        List<Turn> turns = [];
        foreach (var channel in new[] { Channel.Handwritten, Channel.Hosted })
        {
            var stored = await runs.Conversation(Agents.ContractOf<Ask>(channel), customer).GetTurnsAsync(cancellationToken: token);
            turns.AddRange(
                stored.Select(turn => new Turn(channel, turn.Number, Wish.Parse(turn.Input.Prompt).Request, turn.RunId, turn.Status))
            );
        }

        Dictionary<Guid, RunInfo> found = [];
        foreach (var id in runIds.Distinct())
        {
            if (await runs.GetAsync(id, token) is { } run)
                found[id] = run;
        }

        var questions = await operators.GetRequiredService<RunClient>().GetQuestionsAsync(cancellationToken: token);
        return new(turns, found, [.. questions.Where(question => found.GetValueOrDefault(question.RunId) is { IsTerminal: false })])
        {
            CompletedAnyway = await CompletedAnywayAsync(operators.GetRequiredService<Reads>(), found.Values, token),
        };
    }

    private static async Task<IReadOnlyList<Guid>> CompletedAnywayAsync(Reads reads, IEnumerable<RunInfo> runs, CancellationToken token)
    {
        Guid[] ended = [.. runs.Where(run => run.Status is RunInfo.Cancelled or RunInfo.Expired).Select(run => run.RunId)];
        return ended is []
            ? []
            : await reads.QueryAsync(
                $"SELECT run_id FROM coordination.coord_v1_steps WHERE run_id {ended:in} AND status = 'done'",
                row => row.Id("run_id"),
                token
            );
    }
}
