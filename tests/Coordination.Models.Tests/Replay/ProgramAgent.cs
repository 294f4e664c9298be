using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using static Coordination.Models.Tests.Replay.Node;

namespace Coordination.Models.Tests.Replay;

/// <summary>Executes a program as an agent would. The losers of a race go on, and are awaited at the end of the enclosing turn, call or step.</summary>
internal sealed class ProgramAgent(AgentContext context, World world, bool namesBranches)
{
    /// <summary>Begins the name of a value that an effect's function shows.</summary>
    public const string InFunction = "in ";

    private static readonly Contracts.AgentContract<ChildInput, string> ChildContract = new("child");

    private static readonly EffectTool Pay = new("pay", EffectClass.Keyed) { Scope = ["path", "value"] };
    private static readonly EffectTool GuardedPay = Pay with { Requires = new("path") { Equal = { ["path"] = "" } } };
    private static readonly EffectTool Release = new("release", EffectClass.Keyed) { Scope = ["key"] };
    private static readonly EffectTool Wrap = new("wrap", EffectClass.Idempotent) { Scope = ["path", "value"] };

    private readonly AsyncLocal<ConcurrentQueue<Task>> losers = new();
    private readonly Lock counter = new();

    public TimeSpan Hour { get; init; } = TimeSpan.FromHours(1);
    public TimeSpan Backoff { get; init; } = TimeSpan.FromMinutes(10);
    public string RecordName { get; init; } = "count";
    public Change Change { get; init; }
    public string? Instructions { get; init; }

    /// <summary>Whether some of the child runs are votes, whose names contain <c>=</c>.</summary>
    public bool HasVoters { get; init; }

    /// <summary>Whether some tools have a threshold for approval, which moves between executions.</summary>
    public bool HasApprovals { get; init; }

    /// <summary>Writes the program's result to the application's database.</summary>
    public Func<string, Task>? Book { get; init; }

    public async Task<string> RunAsync(Node program, string input)
    {
        if (context.IsInConversation)
            context.Conversation.IncludeInterrupted<Note>(note => note.Text);
        var value = await JoinAsync(() => EvalAsync(program, "p", input));
        await (Book?.Invoke(value) ?? Task.CompletedTask);
        // Every program replays at least once as a whole.
        await context.SleepAsync(Hour);
        return await ActAsync("end", value);
    }

    /// <summary>Releases each payment in a branch of its own, which is suspended first.</summary>
    public Task CleanUpAsync(PerformedEffects effects) =>
        Task.WhenAll(
            effects
                .Of(Pay)
                .Select(async payment =>
                {
                    (payment.IsInDoubt || world.Paid.ContainsKey(payment.Key)).ShouldBeTrue("a payment that was not made is released");
                    await context.SleepAsync(Hour);
                    await context.Effect(Release, new { payment.Key }, (key, _) => world.ActAsync(key, $"release {payment.Key}"));
                })
        );

    private async Task<string> EvalAsync(Node node, string path, string value)
    {
        switch (node.Op)
        {
            case Op.Act or Op.Backoff:
                return await ActAsync(path, value, refusesOnce: node.Op == Op.Backoff).ConfigureAwait(false);
            case Op.Fallback or Op.Refusal:
                // Only older defaults let the agent fall back on a backoff.
                return await FallBackAsync(path, value, isFinal: node.Op == Op.Refusal || context.Session.Defaults.SuspendsAtBackoff);
            case Op.Read or Op.Now or Op.Timeout or Op.Record or Op.Child or Op.Submit or Op.Ask or Op.AskBlocking:
                return Mix(value, world.Saw(context, path, await ObserveAsync(node, path, value)));
            case Op.Publish:
                context.Publish($"{path}{value};");
                context.Emit(new Note(path + value));
                Say(path + value);
                return value;
            case Op.Sleep:
                await context.SleepAsync(node.N == 0 ? Hour : TimeSpan.FromMilliseconds(5));
                return value;
            case Op.Yield:
                await Task.Yield();
                return value;
            case Op.Pause:
                // A delay of zero has ended before the race awaits it.
                await Task.Delay(5 * Random.Shared.Next(4));
                return value;
            case >= Op.Seq:
                return await ComposeAsync(node, path, value);
            default:
                return await ActAsync(path + "a", Mix(value, world.Saw(context, path, await ObserveAsync(node, path, value))));
        }
    }

    private async Task<string> ObserveAsync(Node node, string path, string value)
    {
        var (name, act) = ($"n{node.N}", $"{path} {value}");
        using var provider = new ScriptedModel(world, []);
        await (node.Op == Op.Delay ? Task.Delay(Random.Shared.Next(40)) : Task.CompletedTask);
        return node.Op switch
        {
            Op.Read => await context.Read(name, new { value, isChanged = Change == Change.Reads }, _ => world.FreshAsync()),
            Op.Model when node.N == 0 => string.Concat(
                (await context.EmbeddingModel(provider).GenerateVectorAsync(name)).ToArray().Select(code => (char)code)
            ),
            Op.Model => (await context.Ask(provider, [new(ChatRole.User, name)], Options())).Text,
            Op.Stream => (await context.Model(provider).GetStreamingResponseAsync(name, Options()).ToChatResponseAsync()).Text,
            Op.NewId or Op.Delay => $"{context.NewId()}",
            Op.Now => $"{context.Now():O}/{context.StartedAt:O}",
            Op.Random => $"{context.NextRandom()}",
            Op.Budget => $"{await context.BudgetLeftAsync()}",
            Op.Receive => (await context.ReceiveAsync<string>(name, Hour))?.Id ?? "",
            Op.Check => (await context.TryReceiveAsync<string>(name))?.Id ?? "",
            Op.Child when HasVoters && path.Length % 2 == 0 =>
                $"{await context.VoteAsync<DayOfWeek>($"{path}={value}", "days", "When?", act)}",
            Op.Child when path.Length % 2 == 0 => await context.CallAsync(Accepted($"{path}:{value}"), ChildContract, new(world.Seed, act)),
            Op.Child => await context.CallAsync<string>(Accepted($"{path}:{value}"), "child", new { world.Seed, act }),
            Op.Submit => await CurrentStep.OnceAsync(
                "submission",
                new { act },
                id => SubmitAsync(id ?? Guid.NewGuid(), act),
                CancellationToken.None
            ),
            Op.Ask when node.N == 1 => await AskWithReminderAsync(name, path, value),
            Op.Ask => await context.AskPersonAsync<string>(name, new(act)),
            Op.AskBlocking => context.AskPerson<string>(name, act),
            Op.Record => Increment(),
            _ => await WithinAnHourAsync(name),
        };
    }

    private async Task<string> AskWithReminderAsync(string name, string path, string value)
    {
        var isReminded = false;
        var question = new PersonQuestion<string>($"{path} {value}")
        {
            Subject = new { path, value },
            Assignee = "adjusters",
            Reminder = (Hour, RemindAsync),
        };
        var answer = await context.AskPersonAsync(name, question);
        world.Saw(context, path + "?", $"{isReminded}");
        return answer;

        Task RemindAsync(CancellationToken token)
        {
            isReminded = true;
            return ActAsync(path + "r", value);
        }
    }

    private async Task<string> ComposeAsync(Node node, string path, string value)
    {
        var indexes = Enumerable.Range(0, node.Parts.Length);
        switch (node.Op)
        {
            case Op.Seq:
                return await SequenceAsync(node, path, value);
            case Op.If:
                return await EvalAsync(node.Parts[Mix(value)[0] % 2], path + "i", value);
            case Op.Inside:
                return await context.Effect(Wrap, new { path, value }, (_, _) => JoinAsync(() => SequenceAsync(node, path, value)));
            case Op.Loop or Op.KeptLoop:
                return await LoopAsync(node, path, value);
            case Op.All or Op.Run:
                return Mix(await Task.WhenAll(indexes.Select(i => node.Op == Op.All ? BranchAsync(i) : Task.Run(() => BranchAsync(i)))));
            case Op.Semaphore:
                using (var semaphore = new SemaphoreSlim(1 + node.N))
                    return Mix(await Task.WhenAll(indexes.Select(i => AdmitAsync(semaphore, () => BranchAsync(i)))));
            case Op.ForEach or Op.Throttle:
                var results = new string[node.Parts.Length];
                await Parallel.ForEachAsync(
                    indexes,
                    new ParallelOptions { MaxDegreeOfParallelism = node.Op == Op.ForEach ? results.Length : Random.Shared.Next(1, 5) },
                    async (i, _) => results[i] = await BranchAsync(i)
                );
                return Mix(results);
            case Op.Any:
                Task<string>[] arms = [.. indexes.Select(BranchAsync)];
                Array.ForEach(arms, losers.Value!.Enqueue);
                var winner = await Task.WhenAny(arms).ConfigureAwait(false);
                var result = await winner;
                return await ActAsync(path + "a", Mix(world.Saw(context, path, $"{Array.IndexOf(arms, winner)}"), result));
            default:
                return await CallToolsAsync(node, path, value, BranchAsync);
        }

        async Task<string> BranchAsync(int index)
        {
            using var branch = namesBranches ? context.Branch(path + index) : null;
            return await EvalAsync(node.Parts[index], path + index, value);
        }
    }

    private static async Task<string> AdmitAsync(SemaphoreSlim semaphore, Func<Task<string>> branch)
    {
        await Task.Delay(Random.Shared.Next(1, 10));
        await semaphore.WaitAsync();
        try
        {
            return await branch();
        }
        finally
        {
            semaphore.Release();
        }
    }

    /// <summary>A program goes on beside a child run that has lost a race.</summary>
    private string Accepted(string child)
    {
        context.AcceptStandingActs(child);
        return child;
    }

    private async Task<string> CallToolsAsync(Node node, string path, string value, Func<int, Task<string>> branch)
    {
        string[] names = [.. node.Parts.Select((_, i) => $"t{path}{i}")];
        using var provider = new ScriptedModel(world, names);
        using var loop = context.ToolLoop(provider);
        loop.AllowConcurrentInvocation = node.Op == Op.ParallelTools;
        var approval = HasApprovals && node.N == 1 ? new ToolApproval(() => Random.Shared.Next(2) == 0) : null;
        var tools = names.Select(
            (name, i) =>
                context.Tool(AIFunctionFactory.Create(() => CallAsync(i), name), new EffectTool(name, EffectClass.Idempotent), approval)
        );
        return node.N == 0
            ? await context.Ask<string>(loop, [new(ChatRole.User, path + value)], options: Options([.. tools]))
            : (await loop.GetResponseAsync(path + value, Options([.. tools]))).Text;

        Task<string> CallAsync(int index)
        {
            world.Called[names[index]] = true;
            world.Approvals.GetValueOrDefault(names[index], true).ShouldBeTrue("a call was made before its approval");
            return JoinAsync(() => branch(index));
        }
    }

    private async Task<string> LoopAsync(Node node, string path, string value)
    {
        ShowTurns(path, 0);
        var state = node.Op == Op.KeptLoop ? context.Kept(path, new Turn(0, value)) : new Turn(0, value);
        while (state.Number < 3)
        {
            state = new Turn(state.Number + 1, await JoinAsync(() => SequenceAsync(node, $"{path}t{state.Number}", state.Value)));
            ShowTurns(path, state.Number);
            await (node.Op == Op.KeptLoop ? context.KeepAsync(path, state) : Task.CompletedTask);
        }

        return state.Value;
    }

    /// <summary>Shows how many turns a loop has made. The name says whether the loop is in a function, which may be called again.</summary>
    private void ShowTurns(string path, int turns) => context.Show(EffectScope.Current is null ? path : InFunction + path, turns);

    private async Task<string> SequenceAsync(Node node, string path, string value)
    {
        foreach (var (index, part) in node.Parts.Index())
            value = await EvalAsync(part, path + index, value);
        return value;
    }

    private async Task<string> JoinAsync(Func<Task<string>> body)
    {
        var own = losers.Value = new();
        var value = await body();
        while (own.TryDequeue(out var loser))
            await loser;
        return value;
    }

    private async Task<string> ActAsync(string path, string value, bool refusesOnce = false)
    {
        // The function of an effect cannot declare a fact.
        var isGuarded = EffectScope.Current is null;
        if (isGuarded)
            context.Trust("path", path);
        var receipt = await context.Effect(
            isGuarded ? GuardedPay : Pay,
            new
            {
                path,
                value,
                isChanged = Change == Change.Arguments,
            },
            (key, _) => refusesOnce && world.Refuses(key) ? throw Busy() : PayAsync(key)
        );
        return Mix(value, world.Saw(context, path, receipt));

        Task<string> PayAsync(string key)
        {
            world.Paid[key] = true;
            return world.ActAsync(key, $"{path} {value}");
        }
    }

    /// <summary>The target refuses until the fallback has acted, so a replay that retried the call would pay twice.</summary>
    private async Task<string> FallBackAsync(string path, string value, bool isFinal)
    {
        try
        {
            return await context.Effect(
                Pay with
                {
                    Class = EffectClass.Pure,
                },
                new { path, value },
                (key, _) =>
                    world.HasActed($"{path}f {value}")
                        ? world.ActAsync(key, $"{path} {value}")
                        : throw (isFinal ? new PermanentFailure("No.") : Busy())
            );
        }
        catch (EffectFailure failure)
        {
            if (!context.Session.Failures.CatchingHandles)
                context.Missing(path, failure);
            return await ActAsync(path + "f", value);
        }
    }

    private async Task<string> WithinAnHourAsync(string name)
    {
        try
        {
            return (await context.WithTimeoutAsync(name, Hour, token => context.ReceiveAsync<string>(name, Hour * 2, token)))
                .ShouldNotBeNull("the later timeout won")
                .Id;
        }
        catch (TimeoutException)
        {
            return "";
        }
    }

    private async Task<string> SubmitAsync(Guid id, string act)
    {
        await CurrentStep.FlushAsync();
        return await world.ActAsync($"{id}", act);
    }

    /// <summary>Code inside a call may not change a conversation's history.</summary>
    private void Say(string text)
    {
        if (context.IsInConversation && EffectScope.Current is null)
            context.Conversation.History.Add(new(ChatRole.Assistant, text));
    }

    private string Increment()
    {
        lock (counter)
        {
            var record = context.IsInConversation ? context.Conversation.State<int>() : context.Record<int>(RecordName);
            var count = record.Value + 1;
            record.Set(count);
            return $"count {count}";
        }
    }

    private ChatOptions Options(IList<AITool>? tools = null) => new() { Instructions = Instructions, Tools = tools };

    private TransientFailure Busy() => new("Busy.") { RetryAfter = Backoff };

    private sealed record Turn(int Number, string Value);

    /// <summary>Calls the given tools and then mixes their results. Without tools it never gives the same answer twice.</summary>
    private sealed class ScriptedModel(World world, string[] tools) : IChatClient, IEmbeddingGenerator<string, Embedding<float>>
    {
        public async Task<GeneratedEmbeddings<Embedding<float>>> GenerateAsync(
            IEnumerable<string> values,
            EmbeddingGenerationOptions? options = null,
            CancellationToken cancellationToken = default
        ) => [new Embedding<float>(world.Answer(await world.FreshAsync()).Select(letter => (float)letter).ToArray())];

        public async Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            var fresh = await world.FreshAsync();
            string[] results =
            [
                .. messages.SelectMany(message => message.Contents).OfType<FunctionResultContent>().Select(result => $"{result.Result}"),
            ];
            return new ChatResponse(
                tools.Length == 0 ? new ChatMessage(ChatRole.Assistant, world.Answer(fresh))
                : results.Length > 0 ? new(ChatRole.Assistant, options?.ResponseFormat is null ? Mix(results) : $"\"{Mix(results)}\"")
                : new(ChatRole.Assistant, [.. tools.Select(tool => new FunctionCallContent(fresh + tool, tool))])
            );
        }

        public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            [EnumeratorCancellation] CancellationToken cancellationToken = default
        )
        {
            foreach (var letter in (await GetResponseAsync(messages, options, cancellationToken)).Text)
                yield return new ChatResponseUpdate(ChatRole.Assistant, $"{letter}");
        }

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }

    /// <summary>The domain event that accompanies each published text.</summary>
    private sealed record Note(string Text);

    private sealed record ChildInput(int Seed, string Act);
}
