using System.Text;
using System.Text.Json;
using Coordination.Models.Tests.Replay;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Replay;

/// <summary>Drives one random program through an SDK to its end, with suspensions and crashes, and compares what the world saw with <see cref="Reference"/>.</summary>
internal sealed class Trial(int seed, Hops hops, Node? given = null)
{
    private readonly Random random = new(seed);
    private readonly Node program = given ?? Portable(Node.Draw(new Random(seed), hops));
    private readonly MemoryJournal journal = new(TimeProvider.System);
    private readonly World world = new();
    private readonly QuietTimes quietTimes = new();
    private readonly Dictionary<string, JsonElement> answers = [];
    private readonly List<string> sent = [];
    private readonly List<string> log = [];
    private volatile int epoch;

    public int Holds { get; private set; }
    public int Crashes { get; private set; }

    /// <summary>Returns when the program has ended or stays held. The interpreters take turns, so each replays what the others stored.</summary>
    public async Task RunAsync(RemoteProgram[] interpreters)
    {
        using var outside = new Outside(AnswerAsync);
        for (var holdsInARow = 0; holdsInARow < 3; )
        {
            (++epoch).ShouldBeLessThan(400, "the step never ends");
            var crashPoint = seed % 3 > 0 && random.Next(2) == 0 ? random.Next(30) : -1;
            using var execution = new Execution(Settings(holdsInARow), journal, world, crashPoint);
            var input = new Input(Describe(program), NamesBranches: hops is Hops.Named or Hops.InRaces, outside.Port, $"{epoch}");
            var interpreter = interpreters[(seed + epoch) % interpreters.Length];
            var output = Task.Run(() => interpreter.ExecuteAsync("interpreter", input, execution));
            await Task.WhenAny(output).WaitAsync(TimeSpan.FromSeconds(30));
            if (output.IsCompletedSuccessfully)
            {
                Check(JsonSerializer.Deserialize<Outcome>(await output, JsonSerializerOptions.Web)!, execution);
                return;
            }

            var end = output.Exception?.InnerException;
            var isHeld =
                end is InputRequiredException held && held.QuestionId.StartsWith(Nondeterminism.QuestionPrefix, StringComparison.Ordinal);
            log.Add($"{epoch}: {(execution.HasCrashed ? "crash" : (end as InputRequiredException)?.Question ?? end?.Message)}");
            if (execution.HasCrashed)
                Crashes++;
            else if (!isHeld)
                Resume(end!);
            (Holds, holdsInARow) = isHeld ? (Holds + 1, holdsInARow + 1) : (Holds, 0);
        }

        world.Acts.Select(act => act.Split(' ')[0]).ShouldBeUnique();
    }

    /// <summary>Describes the course of events. The seed reproduces the program, but not the order of its results.</summary>
    public async Task<string> ReportAsync()
    {
        var history = (await journal.LoadAsync(CancellationToken.None)).Where(JournalKind.IsHistory);
        var file = Path.Combine(AppContext.BaseDirectory, $"history-{hops}-{seed}.txt");
        await File.WriteAllLinesAsync(
            file,
            [.. log, .. history.Select(record => $"{record.Epoch} {Encoding.UTF8.GetString(record.Result!)}")]
        );
        return $"{hops}, seed {seed}: {program}\n  {file}";
    }

    /// <summary>Replaces the verbs that only .NET has. Model calls are tested with each SDK's own clients.</summary>
    private static Node Portable(Node node)
    {
        var op = node.Op switch
        {
            Op.Model or Op.Stream => Op.Read,
            Op.AskBlocking => Op.Ask,
            Op.Run or Op.ForEach => Op.All,
            var same => same,
        };
        return new Node(op, op == Op.Ask ? 0 : node.N, Array.ConvertAll(node.Parts, Portable));
    }

    private static object Describe(Node node) =>
        new
        {
            Op = $"{node.Op}",
            node.N,
            Parts = Array.ConvertAll(node.Parts, Describe),
        };

    /// <summary>Returns null for a refusal.</summary>
    private async Task<string?> AnswerAsync(string[] request) =>
        request switch
        {
            ["read"] => await world.FreshAsync(),
            ["act", var key, var act] => await world.ActAsync(key, act),
            ["actAtSecondCall", var key, var act] => world.Refuses(key) ? null : await world.ActAsync(key, act),
            // A replay that retried the call after its fallback would pay twice. A request from a crashed execution may arrive that late.
            ["actAfterFallback", var key, var act, var fallback, var caller] when caller == $"{epoch}" && world.HasActed(fallback) =>
                world.Act(key, act),
            _ => null,
        };

    private void Check(Outcome outcome, Execution last)
    {
        var reference = new Reference(outcome.Seen);
        outcome.Value.ShouldBe(reference.Run(program));
        world.Acts.Order().ShouldBe(reference.Acts.Order());
        reference.Unique.ShouldBeUnique();
        last.Text.Order().ShouldBe(reference.Text.Order());
        last.Events.Select(one => one.Message.GetProperty("text").GetString()).Order().ShouldBe(reference.Text.Order());
        sent.Except(journal.Messages.Unread).Except(outcome.Seen.Values).ShouldBeEmpty("a message was taken and lost");
    }

    /// <summary>Lets some of what the step waits for happen. The worker may be away for longer than any wait.</summary>
    private void Resume(Exception end)
    {
        if (end is not (InputRequiredException or SuspendSignal) && StepBackoff.BackoffIn(end) is null)
            throw new InvalidOperationException("The step failed.", end);
        journal.Skipped += TimeSpan.FromMinutes(random.Next(70));
        if (end is InputRequiredException question && (question.ResumeAfter is null || random.Next(2) == 0))
            answers[question.QuestionId] = JsonSerializer.SerializeToElement(world.Act(question.QuestionId, question.Question));
        foreach (var child in world.Children.Where(child => child.Value is null && random.Next(2) == 0))
            world.Children[child.Key] = EndOf(child.Key) with { EndedAt = journal.Now };
        sent.Add($"m{sent.Count}");
        journal.Messages.Add(new NewMessage(Guid.Empty, sent[^1], $"n{random.Next(3)}", "\"\""), journal.Now);
        journal.Skipped += TimeSpan.FromHours(random.Next(2) * 3);
    }

    /// <summary>The name of a vote has an equals sign.</summary>
    private RunInfo EndOf(string child) =>
        child.Contains('=') ? TestAgentContext.Voted(DayOfWeek.Monday) : TestAgentContext.Completed("child", $"v{world.Next()}");

    private SessionSettings Settings(int holds) =>
        RemoteProgram.Settings(epoch) with
        {
            Answers = answers.ToDictionary(),
            DefaultsOfNewStep = Store.ReleaseDefaults.Find(TestDefaults.OfSeed(seed))!,
            Replay = () =>
                new ReplaySettings
                {
                    MaxWait = TimeSpan.FromMilliseconds(hops == Hops.Named ? 2_000 : 300 * (1 + holds)),
                    IsTransient = error => StepBackoff.BackoffIn(error) is not null,
                    QuietTime = length => quietTimes.Of(Guid.Empty, "", length),
                    LateCall = (length, quiet) => quietTimes.LateCall(Guid.Empty, "", length, quiet),
                },
        };

    private sealed record Input(object Program, bool NamesBranches, int Port, string Epoch);

    /// <param name="Value">The program's result.</param>
    /// <param name="Seen">The result or the winner that it saw at each place.</param>
    private sealed record Outcome(string Value, Dictionary<string, string> Seen);
}
