using System.Text;
using Coordination.Client;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Host.Tests.Conversations;

/// <summary>Adds each line to the history and counts it in the state. It replies with both, as in <c>2:a,b</c>.</summary>
internal sealed class Scribe : IAgent<Scribe.Line, string>
{
    public static readonly AgentContract<Line, string> Contract = new("scribe");

    public async Task<string> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken)
    {
        var (history, count) = (context.Conversation.History, context.Conversation.State<int>());
        if (input.Text == "wait")
            await context.ReceiveAsync<string>("go", TimeSpan.FromHours(1), cancellationToken);
        if (input.Text == "summary")
            history.Clear();
        if (input.Text is not ("read" or "wait"))
        {
            history.Add(new(ChatRole.User, input.Text));
            count.Set(count.Value + 1);
        }
        return input.Text == "fail"
            ? throw new PermanentFailure("The line is refused.")
            : $"{count.Value}:{string.Join(',', history.Select(one => one.Text))}";
    }

    /// <summary>Stores a turn as a client does, whose text is its message id too, and loses its submission.</summary>
    public static Task<Guid> LoseAsync(IUnitOfWorkFactory units, string key, string text, CancellationToken cancellationToken) =>
        LoseAsync(units, key, text, WhenBusy.Queue, cancellationToken);

    /// <summary>Also loses the cancellations of the turns that the message interrupts.</summary>
    public static async Task<Guid> LoseAsync(
        IUnitOfWorkFactory units,
        string key,
        string text,
        WhenBusy whenBusy,
        CancellationToken cancellationToken
    )
    {
        var line = new Line(text);
        var plan = Plan.Named("scribe").Step("scribe", "scribe", line, contract: TurnContract.Mark(Contract.Name));
        var submission = new SubmitRun
        {
            RunId = Guid.AllBitsSet,
            Plan = plan,
            Requester = "test",
        };
        var turn = new NewTurn(
            new("default", "scribe", key),
            text,
            WholeJson.Of(line).GetRawText(),
            InputIdentity.HashesOf(line, typeof(Line)),
            []
        )
        {
            Submission = Encoding.UTF8.GetString(ContractJson.Serialize(submission)),
            WhenBusy = whenBusy,
        };
        await using var work = units.Create();
        var sent = await ConversationStore.Of(work.Dialect).SendAsync(work, turn, cancellationToken);
        await work.CommitAsync(cancellationToken);
        return sent.RunId!.Value;
    }

    internal sealed record Line(string Text);

    /// <summary>Sends a line, and is replayed after a question.</summary>
    internal sealed class Sender(RunClient runs) : IAgent<Line, Guid>
    {
        public async Task<Guid> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken)
        {
            var turn = await runs.Conversation(Contract, input.Text).SendAsync(new("a"), "1", null, cancellationToken);
            context.AskPerson<bool>("go", "Continue?");
            return turn;
        }
    }
}
