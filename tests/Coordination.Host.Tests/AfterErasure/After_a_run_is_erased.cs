using System.Text;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Erasure;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Host.Tests.AfterErasure;

public abstract class After_a_run_is_erased(Payments host)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);
    private static readonly string[] Tables =
    [
        "run",
        "run_history",
        "run_label",
        "run_message",
        "run_rejection",
        "stored_body",
        "step_claim",
        "effect",
        "effect_journal",
        "dead_letter",
    ];

    private readonly string name = $"customer-{Guid.NewGuid():N}";
    private readonly RunClient runs = host.Get<RunClient>();
    private readonly IUnitOfWorkFactory units = host.Get<IUnitOfWorkFactory>();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private JsonElement Value => JsonSerializer.SerializeToElement(new { customer = name });

    [Fact]
    public async Task Clients_say_so_instead_of_returning_an_empty_output()
    {
        var run = await ErasedAsync();

        var info = await EndAsync(run);
        (info.Status, info.ErasedAt.HasValue).ShouldBe((RunInfo.Completed, true));
        Should.Throw<InvalidOperationException>(() => info.Output<string>("pay")).Message.ShouldContain("was erased");
        (await Should.ThrowAsync<RunFailure>(() => runs.WaitAsync(new RunHandle<string>(run), MaxWait, Cancel))).Message.ShouldContain(
            "was erased"
        );
        (await runs.WatchAsync(run, cancellationToken: Cancel).LastAsync(Cancel)).ErasedAt.ShouldBe(info.ErasedAt);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Late_messages_store_and_execute_nothing(bool isDeleted)
    {
        var run = await ErasedAsync(isDeleted: isDeleted);
        await units.ExecuteAsync($"DELETE FROM coordination.step_claim WHERE run_id = {run}", Cancel);
        var submission = new SubmitRun
        {
            RunId = run,
            Plan = PlanOf(),
            Requester = name,
            Labels = [$"customer={name}"],
        };

        await SendAsync(submission);
        await SendAsync(submission with { Plan = PlanOf("other") });
        await SendAsync(
            new StepCompleted
            {
                RunId = run,
                StepId = "pay",
                Attempt = 1,
                Output = Value,
            }
        );
        await SendAsync(
            new StepProgress
            {
                RunId = run,
                StepId = "pay",
                Attempt = 1,
                Note = name,
            }
        );
        await SendAsync(
            new CancelRun
            {
                RunId = run,
                RequestedBy = name,
                Note = name,
            }
        );
        await SendAsync(
            new InputAnswered
            {
                RunId = run,
                StepId = "pay",
                QuestionId = "ok",
                Answer = Value,
                AnsweredBy = name,
            }
        );
        await SendAsync(
            new SendRunMessage
            {
                RunId = run,
                Id = "late",
                Name = "chat",
                Payload = Value,
            }
        );
        foreach (var type in (string[])["payer", "inline"])
            await SendAsync(
                new ExecuteStep
                {
                    RunId = run,
                    StepId = "pay",
                    Attempt = 1,
                    AgentType = type,
                    Input = Value,
                    TimeoutMs = 60_000,
                },
                Wire.AgentEndpoint(type)
            );

        await LoggedAsync(run, "the run was erased", 4);
        await LoggedAsync(run, "was refused", 2);
        await LoggedAsync(run, "dispatched twice", 2);
        host.Executed.Count(id => id == run).ShouldBe(1);
        (await TablesWithNameAsync()).ShouldBeEmpty();
    }

    [Theory, InlineData(false, RunInfo.Completed), InlineData(true, RunInfo.Rejected)]
    public async Task A_client_that_repeats_a_large_submission_learns_of_the_erasure(bool isDeleted, string status)
    {
        var large = name.PadRight(400_000, '.');
        var run = await ErasedAsync(large, isDeleted);

        var again = await EndAsync(await runs.SubmitAsync(PlanOf(large), new() { RunId = run, Requester = name }, Cancel));

        (again.Status, again.ErasedAt.HasValue).ShouldBe((status, true));
        (
            await Should.ThrowAsync<RunMessageException>(() => runs.SendAsync(run, "chat", name, cancellationToken: Cancel))
        ).Message.ShouldContain("ended");
        (await TablesWithNameAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Clients_commands_and_the_host_refuse_a_rerun_an_undo_and_a_child()
    {
        var (run, rerun, child) = (await ErasedAsync("refuse"), Guid.NewGuid(), Guid.NewGuid());

        await SendAsync(new UndoRun { RunId = run, RequestedBy = name });
        await SendAsync(
            new SubmitRerun
            {
                RunId = rerun,
                SourceRunId = run,
                FromStep = "pay",
                RequestedBy = name,
            }
        );
        await SendAsync(
            new SubmitRun
            {
                RunId = child,
                Plan = PlanOf(),
                Requester = name,
                Parent = new() { RunId = run, StepId = "pay" },
            }
        );
        string[] refusals =
        [
            $"{(await EndAsync(rerun)).Problems}",
            $"{(await EndAsync(child)).Problems}",
            (await Should.ThrowAsync<InvalidOperationException>(() => runs.RunAgainAsync(run, "pay", cancellationToken: Cancel))).Message,
            (await Should.ThrowAsync<InvalidOperationException>(() => runs.UndoAsync(run, "test", cancellationToken: Cancel))).Message,
            // These commands need servers.
            .. units.Dialect.IsEmbedded
                ? []
                : new[] { await TypeAsync("again"), await TypeAsync("again", "--from", "pay", "--dry-run"), await TypeAsync("undo") },
        ];

        refusals.ShouldAllBe(text => text.Contains("was erased", StringComparison.Ordinal));
        await LoggedAsync(run, "is parked", 1);
        (await TablesWithNameAsync()).ShouldBeEmpty();

        async Task<string> TypeAsync(string verb, params string[] more) =>
            (await Typed.RunAsync(["runs", verb, $"{run}", .. more, "--database", host.Database])).All;
    }

    [Fact]
    public async Task A_dead_letter_is_discarded_without_content_even_if_only_its_body_names_the_run()
    {
        var (run, letters) = (await ErasedAsync(), host.Get<IDeadLetters>());
        var message = Outgoing(new CancelRun { RunId = run, RequestedBy = name }, Wire.RunsEndpoint) with { GroupId = null };

        await letters.ParkAsync(
            new()
            {
                Endpoint = Wire.RunsEndpoint,
                Reason = ReasonCode.Expired,
                Detail = name,
                Message = message,
            },
            Cancel
        );

        var letter = (await letters.ListAsync(new LetterFilter { GroupId = run, Settled = true }, 10, Cancel)).ShouldHaveSingleItem();
        (letter.State, letter.Reason).ShouldBe(("discarded", ReasonCode.Expired));
        (await TablesWithNameAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_second_payment_is_refused_and_only_a_setting_logs_the_customer()
    {
        await EndAsync(
            await runs.SubmitAsync(
                Plan.Named("refused").Step("pay", "payer", new Payments.Order($"{name}'s shop", "refuse")),
                cancellationToken: Cancel
            )
        );
        await ErasedAsync();

        (await PayAsync()).Reason.ShouldBe(ReasonCode.IdempotencyConflict);
        host.Log.ShouldNotContain(line => line.Contains(name, StringComparison.Ordinal));
        host.Log.ShouldContain(line => line.StartsWith("Effect pay@1 (key ", StringComparison.Ordinal));

        host.Get<WorkerOptions>().LogEffectValues = true;
        await PayAsync();
        host.Get<WorkerOptions>().LogEffectValues = false;
        host.Log.ShouldContain(line => line.Contains(name, StringComparison.Ordinal));

        async Task<RunInfo> PayAsync() => await EndAsync(await runs.SubmitAsync(PlanOf(), cancellationToken: Cancel));
    }

    /// <summary>Erasure is refused until the run's last events have left the outbox.</summary>
    internal static Task EraseAsync(IUnitOfWorkFactory units, Guid run) =>
        Eventually.Until(async () => (await new Eraser(units).EraseAsync(run, Cancel)).Refusal is null, MaxWait, "the erasure", Cancel);

    private RunPlan PlanOf(string note = "") => Plan.Named("payment").Step("pay", "payer", new Payments.Order(name, note)).Build();

    private Task<RunInfo> EndAsync(Guid run) => runs.WaitAsync(run, MaxWait, Cancel);

    private async Task<Guid> ErasedAsync(string note = "", bool isDeleted = false)
    {
        var run = await runs.SubmitAsync(PlanOf(note), new() { Requester = Erased.Text }, Cancel);
        (await EndAsync(run)).ErasedAt.ShouldBeNull();
        (await TablesWithNameAsync()).ShouldContain("effect_journal");
        await EraseAsync(units, run);
        if (isDeleted)
        {
            var past = TimeProvider.System.GetUtcNow().AddDays(-100);
            await units.ExecuteAsync($"UPDATE coordination.run SET accepted_at = {past}, ended_at = {past} WHERE run_id = {run}", Cancel);
            await host.Get<RunRetention>().SweepAsync(Cancel);
            (await runs.GetAsync(run, Cancel)).ShouldBeNull();
        }
        return run;
    }

    private OutgoingMessage Outgoing(IRunMessage message, string endpoint)
    {
        var (step, root) = (message as IStepMessage, host.Get<EnvelopeFactory>().Root(message.RunId, Envelope.DefaultTenant));
        return ContractOutgoing.To(
            endpoint,
            message,
            root with
            {
                RunId = message.RunId,
                StepId = step?.StepId ?? (message as InputAnswered)?.StepId,
                Attempt = step?.Attempt,
            }
        );
    }

    private async Task SendAsync(IRunMessage message, string? endpoint = null)
    {
        await using var work = units.Create();
        work.Send(Outgoing(message, endpoint ?? Wire.RunsEndpoint));
        await work.CommitAsync(Cancel);
    }

    private Task LoggedAsync(Guid run, string text, int times) =>
        Eventually.Until(
            () =>
                Task.FromResult(
                    host.Log.Distinct()
                        .Count(line => line.Contains($"{run}", StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal))
                        >= times
                ),
            MaxWait,
            $"{times} lines with '{text}'",
            Cancel
        );

    private async Task<List<string>> TablesWithNameAsync()
    {
        List<string> found = [];
        foreach (var table in Tables)
        {
            var rows = await units.QueryAsync(
                new Statement($"SELECT * FROM {units.Dialect.Table(table)}"),
                row =>
                    string.Concat(
                        Enumerable
                            .Range(0, row.FieldCount)
                            .Select(i => row[i] is byte[] bytes ? Encoding.UTF8.GetString(bytes) : row[i] as string)
                    ),
                Cancel
            );
            if (rows.Any(row => row.Contains(name, StringComparison.Ordinal)))
                found.Add(table);
        }
        return found;
    }

    public sealed class Embedded(Payments.Embedded host) : After_a_run_is_erased(host), IClassFixture<Payments.Embedded>;

    [Trait("needs", "servers")]
    public sealed class OnServers(Payments.OnServers host) : After_a_run_is_erased(host), IClassFixture<Payments.OnServers>;
}
