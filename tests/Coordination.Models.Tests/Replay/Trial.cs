using System.Text;
using System.Text.Json;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Models.Tests.Replay;

/// <summary>Drives one random program to its end through suspensions and crashes, and compares what the world saw with <see cref="Reference"/>.</summary>
internal sealed class Trial(int seed, Hops hops, bool isStrict, Change change = Change.None)
{
    private const string Interrupted = "was interrupted";
    private static readonly WorkerMetrics Metrics = new();
    private static readonly TurnStart ThirdTurn = new(
        Guid.Empty,
        "key",
        3,
        [
            StoredMessages.Write([new(ChatRole.User, "earlier")], null),
            ActMessages.Write(Guid.Empty, ActMessages.Withheld, [], Interrupted, WholeJson.Of(new { text = "never mind" })),
        ],
        "0"
    );

    private static readonly CompensateCommand CleanUp = new()
    {
        RunId = Guid.Empty,
        StepId = "step",
        Attempt = 1,
        AgentType = "test",
        Input = default,
        Output = null,
        TimeoutMs = 0,
    };

    private readonly Random random = new(seed);
    private readonly Node program = WithSubjectOf(change, Node.Draw(new Random(seed), hops));
    private readonly MemoryJournal journal = new(TimeProvider.System);
    private readonly World world = new();
    private readonly QuietTimes quietTimes = new();
    private readonly Dictionary<string, JsonElement> answers = [];
    private readonly List<string> sent = [];
    private readonly List<string> log = [];
    private bool hasCrashed;

    public Node Program => program;

    /// <summary>The number of executions after which the step is cancelled and cleans up; null if it goes on to its end.</summary>
    public int? CancelledAfter { get; init; }

    /// <summary>Whether the program may act twice at one position under different keys, provided that its run is marked as diverged.</summary>
    public bool MayActInAddition { get; init; }

    public bool HasActedInAddition => world.Acts.CountBy(act => act.Split(' ')[0]).Any(position => position.Value > 1);

    /// <summary>The number of payments that the clean-up has released.</summary>
    public int Releases => world.Acts.Count(act => act.StartsWith("release ", StringComparison.Ordinal));

    /// <summary>How often the unchanged program was held.</summary>
    public int Holds { get; private set; }

    /// <summary>Whether an execution had the changed code, and was held.</summary>
    public bool HasHeldChange { get; private set; }

    /// <summary>Returns whether the program ended, as opposed to staying held.</summary>
    public async Task<bool> RunAsync()
    {
        // One execution after the first act has the changed code, whose deployment is then rolled back.
        // A checkpoint hides the change from the code after it, and a retry excuses the calls after it.
        var mayMutate = change is not (Change.None or Change.Prompts) && !program.Has(node => node.Op is Op.KeptLoop or Op.Backoff);
        await using var services = await Ledger.CreateAsync();
        for (var (epoch, holdsInARow) = (1, 0); holdsInARow < 3; epoch++)
        {
            epoch.ShouldBeLessThan(400, "the step never ends");
            if (epoch > CancelledAfter && !world.Paid.IsEmpty)
                return await CleanUpAsync();
            var (acts, isMutated) = (world.Acts.Count(), mayMutate && world.Acts.Count() > answers.Count);
            var crashPoint = seed % 3 > 0 && !isMutated && random.Next(2) == 0 ? random.Next(30) : -1;
            using var execution = new Execution(Settings(epoch, holdsInARow), journal, world, crashPoint)
            {
                Services = services,
                TurnStart = seed % 4 == 1 ? ThirdTurn : null,
            };
            var agent = new ProgramAgent(execution, world, namesBranches: hops is Hops.Named or Hops.InRaces)
            {
                Change = isMutated ? change : Change.None,
                Instructions = change == Change.Prompts ? $"Version {random.Next(3)}." : null,
                HasVoters = true,
                HasApprovals = change is Change.None or Change.Prompts,
                Book = async value =>
                    (
                        await execution.Transaction<Ledger, Ledger.Booking, int>(
                            "book",
                            new { value },
                            async (db, token) => (await db.AddAsync(new Ledger.Booking(0, value), token)).Entity,
                            booking => booking.Id
                        )
                    ).ShouldBe(1),
            };
            var output = Task.Run(() =>
                execution.ExecuteAsync(() => agent.RunAsync(program, agent.Change == Change.Input ? "changed" : ""))
            );
            await Task.WhenAny(output).WaitAsync(TimeSpan.FromSeconds(60));
            // An execution that crashes may lose the mark, which the next one sets again.
            if (MayActInAddition && HasActedInAddition && !execution.HasCrashed)
            {
                (await journal.LoadAsync(CancellationToken.None)).ShouldContain(record => record.Tool == JournalKind.DivergenceTool);
                return true;
            }

            if (output.IsCompletedSuccessfully)
            {
                Check(await output, execution);
                await CheckShownAsync();
                (await services.GetRequiredService<Ledger>().Bookings.CountAsync()).ShouldBe(1);
                return true;
            }

            var end = output.Exception?.InnerException;
            var isHeld = end is InputRequiredException asked && IsHold(asked.QuestionId);
            log.Add(
                $"{epoch}: {(execution.HasCrashed ? "crash" : (end as InputRequiredException)?.Question.Split('\n')[0] ?? end?.Message)}"
            );
            if (isMutated)
                (mayMutate, isHeld, HasHeldChange) =
                    isHeld && world.Acts.Count() == acts
                        ? (false, false, true)
                        : throw new InvalidOperationException("Changed code was not held before it acted.");
            else if (!execution.HasCrashed && !isHeld)
                Resume(end!);
            (hasCrashed, Holds, holdsInARow) = (hasCrashed || execution.HasCrashed, Holds + (isHeld ? 1 : 0), isHeld ? holdsInARow + 1 : 0);
        }

        world.Acts.Select(act => act.Split(' ')[0]).ShouldBeUnique();
        return false;
    }

    /// <summary>Describes the course of events. The seed reproduces the program, but not the order of its threads.</summary>
    public async Task<string> ReportAsync()
    {
        var history = (await journal.LoadAsync(CancellationToken.None)).Where(JournalKind.IsHistory);
        var file = Path.Combine(AppContext.BaseDirectory, $"history-{hops}-{seed}-{isStrict}-{change}.txt");
        await File.WriteAllLinesAsync(
            file,
            [.. log, .. history.Select(record => $"{record.Epoch} {Encoding.UTF8.GetString(record.Result!)}")]
        );
        return $"{hops}, seed {seed}, strict {isStrict}: {program}\n  {log.LastOrDefault(line => line.Contains("differs")) ?? log.LastOrDefault()}\n  {file}";
    }

    /// <summary>Without strict replay, a step whose new path has asked its model again waits for a person before it acts in addition.</summary>
    private bool IsHold(string question) =>
        question.StartsWith(Nondeterminism.QuestionPrefix, StringComparison.Ordinal)
        || (MayActInAddition && question.StartsWith(ReplayGuard.QuestionPrefix, StringComparison.Ordinal));

    /// <summary>Begins the program with the calls that the change affects, so that it always leaves evidence.</summary>
    private static Node WithSubjectOf(Change change, Node program) =>
        change is Change.Reads or Change.Arguments
            ? new Node(Op.Seq, 0, [new Node(Op.Read, 0, []), new Node(Op.Act, 0, []), program])
            : program;

    /// <summary>Drives the clean-up through suspensions and crashes. It must release each payment once.</summary>
    private async Task<bool> CleanUpAsync()
    {
        var own = new MemoryJournal(TimeProvider.System);
        for (var epoch = 1; ; epoch++, own.Skipped += TimeSpan.FromMinutes(40))
        {
            epoch.ShouldBeLessThan(400, "the clean-up never ends");
            var settings = Settings(epoch, holds: 0) with { Command = CleanUp, LoadStepJournal = journal.LoadAsync };
            using var execution = new Execution(settings, own, world, crashPoint: random.Next(2) == 0 ? random.Next(30) : -1);
            var output = execution.ExecuteAsync(async () =>
            {
                await new ProgramAgent(execution, world, namesBranches: false).CleanUpAsync(
                    await execution.Session.EffectsToCleanUpAsync()
                );
                return "";
            });
            await Task.WhenAny(output).WaitAsync(TimeSpan.FromSeconds(60));
            if (output.IsCompletedSuccessfully)
                break;
            if (!execution.HasCrashed && output.Exception?.InnerException is not SuspendSignal { Wait.IsAwaited: true })
                await output;
        }

        world.Acts.ShouldBeUnique();
        world.Paid.Keys.Select(key => $"release {key}").ShouldBeSubsetOf(world.Acts);
        return true;
    }

    private void Check(string output, Execution last)
    {
        var reference = new Reference(world.Seen);
        output.ShouldBe(reference.Run(program));
        world.Acts.Order().ShouldBe(reference.Acts.Order());
        reference.Unique.ShouldBeUnique();
        new UnusedAnswers(last.Session).ReportCompleted(hasReadAnswers: false);
        last.Session.Failures.Missing.ShouldNotContain(lack => lack.StartsWith("unused", StringComparison.Ordinal));
        last.Text.Order().ShouldBe(reference.Text.Order());
        last.Events.Select(one => one.Message.GetProperty("text").GetString()).Order().ShouldBe(reference.Text.Order());
        if (last.IsInConversation)
        {
            (last.Conversation.Changes()?.State ?? "0").ShouldBe($"{reference.Increments}");
            last.Conversation.History.Select(message => message.Text)
                .Where(text => !text.Contains(Interrupted, StringComparison.Ordinal))
                .Order()
                .ShouldBe(reference.Messages.Concat(["earlier", "never mind"]).Order());
        }
        else
        {
            (last.SharedRecords.Changes!.TryGetValue("count", out var count) ? count.GetInt32() : 0).ShouldBe(reference.Increments);
        }

        sent.Except(journal.Messages.Unread).Except(world.Seen.Values).ShouldBeEmpty("a message was taken and lost");
        world.ModelAnswers.Except(world.Seen.Values).Where(_ => !hasCrashed).ShouldBeEmpty("a recorded model call was repeated");
    }

    /// <summary>Each loop ends with its last turn shown. Its count never falls, unless a delay or a repeated function makes it run again.</summary>
    private async Task CheckShownAsync()
    {
        var loops = (await journal.LoadAsync(CancellationToken.None)).ToLookup(JournalKind.ShownNameIn);
        foreach (var loop in loops.Where(loop => loop.Key is not null))
        {
            int[] turns = [.. loop.Select(record => JsonSerializer.Deserialize<int>(record.Result))];
            turns[^1].ShouldBe(3, loop.Key);
            if (hops == Hops.None && !loop.Key!.StartsWith(ProgramAgent.InFunction, StringComparison.Ordinal))
                turns.ShouldBe([.. turns.Order()], loop.Key);
        }

        if (program.Op is Op.Loop or Op.KeptLoop)
            loops["p"].ShouldNotBeEmpty();
    }

    /// <summary>Lets some of what the step waits for happen. The worker may be away for longer than any wait.</summary>
    private void Resume(Exception end)
    {
        if (end is not (InputRequiredException or SuspendSignal) && StepBackoff.BackoffIn(end) is null)
            throw new InvalidOperationException("The step failed.", end);
        journal.Skipped += TimeSpan.FromMinutes(random.Next(70));
        if (end is InputRequiredException approval && approval.QuestionId.StartsWith("approval:", StringComparison.Ordinal))
            Approve(approval);
        else if (end is InputRequiredException question && (question.ResumeAfter is null || random.Next(2) == 0))
            answers[question.QuestionId] = JsonSerializer.SerializeToElement(world.Act(question.QuestionId, question.Question));
        foreach (var child in world.Children.Where(child => child.Value is null && random.Next(2) == 0))
            world.Children[child.Key] = EndOf(child.Key, world.Next()) with { EndedAt = journal.Now };
        sent.Add($"m{sent.Count}");
        journal.Messages.Add(new NewMessage(Guid.Empty, sent[^1], $"n{random.Next(3)}", "\"\""), journal.Now);
        journal.Skipped += TimeSpan.FromHours(random.Next(2) * 3);
    }

    private void Approve(InputRequiredException question)
    {
        var tool = question.Question.Split(" with ")[0].Split(' ')[^1];
        world.Called.ShouldNotContainKey(tool, "a person is asked about a call that has begun");
        world.Approvals.GetValueOrDefault(tool).ShouldBeFalse("a person is asked twice");
        if (world.Approvals[tool] = question.ResumeAfter is null || random.Next(2) == 0)
            answers[question.QuestionId] = JsonSerializer.SerializeToElement(true);
    }

    private static RunInfo EndOf(string child, int value) =>
        child.Contains('=')
            ? TestAgentContext.Voted(value % 8 == 7 ? null : (DayOfWeek)(value % 8))
            : TestAgentContext.Completed("child", $"v{value}");

    private SessionSettings Settings(int epoch, int holds) =>
        new()
        {
            Command = new ExecuteCommand
            {
                RunId = Guid.Empty,
                StepId = "step",
                Attempt = 1,
                AgentType = "test",
                Input = default,
                TimeoutMs = 0,
            },
            Policy = ReplayPolicies.For(isStrict),
            DefaultsOfNewStep = new TestAgentContext { Defaults = isStrict ? TestDefaults.OfSeed(seed) : "0.5" }
                .Session
                .Defaults,
            KeepModelAnswers = change == Change.Prompts,
            // Loops drop their past at once.
            MinRequestsPerIndex = seed % 5 == 0 ? null : 0,
            Replay = () =>
                new ReplaySettings
                {
                    MaxWait = TimeSpan.FromMilliseconds(
                        hops switch
                        {
                            Hops.Named => 2_000,
                            Hops.Throttled => 30,
                            _ => 300 * (1 + (holds * 3)),
                        }
                    ),
                    IsTransient = error => StepBackoff.BackoffIn(error) is not null,
                    QuietTime = length => quietTimes.Of(Guid.Empty, "", length),
                    LateCall = (length, quiet) => quietTimes.LateCall(Guid.Empty, "", length, quiet),
                },
            AgentType = "test",
            Tenant = "default",
            Definition = "test",
            Epoch = epoch,
            Worker = "test",
            Answers = answers.ToDictionary(),
            Budgets = new UnlimitedRetries(),
            Times = new CallTimes(),
            Metrics = Metrics,
            Time = TimeProvider.System,
            Jitter = Random.Shared.NextDouble,
            Logger = NullLogger.Instance,
        };
}
