using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Coordination.AgentFramework;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Agents.AI.Workflows;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Durable;

internal enum Shape
{
    Single,
    Handoff,
    HandoffThatStays,
    Sequential,
    Concurrent,
    GroupChat,
}

/// <summary>A random application of Agent Framework with its model and its person, and all that they and its tools have seen.</summary>
internal sealed class GeneratedAgent
{
    private static readonly string[] Names = ["ann", "bob", "cy"];

    private readonly int seed;
    private readonly bool hasSubAgent;
    private readonly bool hasMiddleware;
    private readonly bool hasOwnLoop;
    private readonly bool isParallel;

    public GeneratedAgent(int seed)
    {
        var random = new Random(this.seed = seed);
        (Shape, Streams) = ((Shape)(seed % 6), random.Next(2) == 0);
        (hasSubAgent, hasMiddleware, hasOwnLoop) = (random.Next(2) == 0, random.Next(3) == 0, random.Next(3) == 0);
        isParallel = !hasSubAgent && random.Next(2) == 0;
        Prompts = [.. Enumerable.Range(1, random.Next(1, 4)).Select(turn => $"Turn {turn} of {seed}.")];
        Model = new RequestModel(Answer);
    }

    public Shape Shape { get; }

    public bool Streams { get; }

    public string[] Prompts { get; }

    public RequestModel Model { get; }

    /// <summary>Each call of a recorded tool, with the state that it has found.</summary>
    public ConcurrentQueue<string> Calls { get; } = new();

    public ConcurrentQueue<string> Questions { get; } = new();

    public void Configure(DurableAgentOptions options) =>
        (options.Reads, options.Effects, options.Unrecorded, options.Stream) = (
            ["view", "check"],
            [
                new("seat", EffectClass.Idempotent),
                new("pay", EffectClass.Keyed) { Scope = ["n"] },
                new("refund", EffectClass.Keyed),
                new("note", EffectClass.Idempotent),
            ],
            ["count"],
            Streams
        );

    /// <summary>The person approves two of three calls.</summary>
    public bool Approves(string question)
    {
        var number = int.Parse(
            question[(question.IndexOf("\"n\":", StringComparison.Ordinal) + 4)..].Split('}')[0],
            CultureInfo.InvariantCulture
        );
        Questions.Enqueue($"{number}");
        return number % 3 > 0;
    }

    public AIAgent Build(DurableAgentScope scope) => Build(scope.Model(Model), name => scope.State(new Cart(), name), agent => agent);

    /// <summary>Holds the conversation without the library, on one agent and one session.</summary>
    public async Task<List<string>> TalkDirectlyAsync()
    {
        var agent = Build(Model.AsBuilder().Use(KeepingApprovedCalls).Build(), _ => new Cart(), Approving);
        var session = await agent.CreateSessionAsync();
        List<string> answers = [];
        foreach (var prompt in Prompts)
        {
            answers.Add((await AskAsync(agent, session, [new(ChatRole.User, prompt)], Streams || Shape != Shape.Single)).Text);
            // In memory, a workflow's agents share messages, and one of them can remove the approved calls from another's history.
            if (Shape != Shape.Single)
                session = await agent.DeserializeSessionAsync(await agent.SerializeSessionAsync(session));
        }

        return answers;
    }

    public override string ToString() =>
        $"seed {seed}: {Shape}, streams {Streams}, sub-agent {hasSubAgent}, middleware {hasMiddleware}, own loop {hasOwnLoop}, parallel {isParallel}";

    /// <summary>By itself, the framework stores the result of another agent's approved call without the call, and providers refuse such a history.</summary>
    private static Task KeepingApprovedCalls(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options,
        Func<IEnumerable<ChatMessage>, ChatOptions?, CancellationToken, Task> next,
        CancellationToken cancellationToken
    )
    {
        foreach (var message in AIAgent.CurrentRunContext!.RequestMessages)
        {
            message.AdditionalProperties = message.AdditionalProperties?.Clone();
            message.AdditionalProperties?.Remove(AgentRequestMessageSourceAttribution.AdditionalPropertiesKey);
        }

        return next(messages, options, cancellationToken);
    }

    private static void Change(int n)
    {
        var bag = AIAgent.CurrentRunContext!.Session!.StateBag;
        if (n % 4 == 0)
            bag.TryRemoveValue("memo");
        else if (n % 4 > 1 && bag.GetValue<List<int>>("memo") is { } memo)
            memo.Add(n);
        else
            bag.SetValue("memo", new List<int> { n });
    }

    /// <summary>The framework drops a sub-agent's requests for approval, so an application has to answer them itself.</summary>
    private AIAgent Approving(AIAgent sub) =>
        sub.AsBuilder().Use((messages, _, _, inner, _) => AskAsync(inner, null, messages, streams: false), null).Build();

    private async Task<AgentResponse> AskAsync(AIAgent agent, AgentSession? session, IEnumerable<ChatMessage> messages, bool streams)
    {
        session ??= await agent.CreateSessionAsync();
#pragma warning disable MAAI001 // Without it, the framework takes the responses for a new turn.
        var recovery = session.GetService<WorkflowSessionCheckpointRecovery>();
#pragma warning restore MAAI001
        for (List<AgentResponseUpdate> all = []; ; recovery?.TryPrepare())
        {
            var updates = streams
                ? await agent.RunStreamingAsync(messages, session).ToListAsync()
                : [.. (await agent.RunAsync(messages, session)).ToAgentResponseUpdates()];
            updates.SelectMany(update => update.Contents).OfType<ErrorContent>().ShouldBeEmpty();
            all = recovery is null ? updates : [.. all, .. updates];
            List<AIContent> responses =
            [
                .. updates
                    .Where(update => recovery is null || update.RawRepresentation is RequestInfoEvent)
                    .SelectMany(update => update.Contents)
                    .OfType<ToolApprovalRequestContent>()
                    .Select(request =>
                        request.CreateResponse(Approves(JsonSerializer.Serialize(((FunctionCallContent)request.ToolCall).Arguments)))
                    ),
            ];
            if (responses.Count == 0)
                return all.ToAgentResponse();
            messages = [new(ChatRole.User, responses)];
        }
    }

    private AIAgent Build(IChatClient model, Func<string, Cart> state, Func<AIAgent, AIAgent> asSubAgent)
    {
        var common = state("common");
        var client = hasOwnLoop
            ? model.AsBuilder().UseFunctionInvocation().ConfigureOptions(options => options.Temperature = 0.5f).Build()
            : model;
        // Concurrent agents would race for one cart, also without the library.
        AIAgent[] agents =
        [
            .. Names
                .Take(Shape == Shape.Single ? 1 : 3)
                .Select(name => Agent(name, Shape == Shape.Concurrent ? state(name) : common, hasSubAgent)),
        ];
        return Shape switch
        {
            Shape.Single => agents[0],
            Shape.Handoff => Handoffs().Build().AsAIAgent(),
            Shape.HandoffThatStays => Handoffs().EnableReturnToPrevious().Build().AsAIAgent(),
            Shape.Sequential => AgentWorkflowBuilder.BuildSequential(agents[..2]).AsAIAgent(),
            Shape.Concurrent => AgentWorkflowBuilder
                .BuildConcurrent(
                    agents[..2],
                    lists =>
                        [
                            .. lists
                                .SelectMany(list => list)
                                .Where(one => one.Text.Length > 0)
                                .OrderBy(one => one.Text, StringComparer.Ordinal),
                        ]
                )
                .AsAIAgent(),
            _ => AgentWorkflowBuilder
                .CreateGroupChatBuilderWith(members => new RoundRobinGroupChatManager(members) { MaximumIterationCount = 2 })
                .AddParticipants(agents[..2])
                .Build()
                .AsAIAgent(),
        };

        HandoffWorkflowBuilder Handoffs() =>
            AgentWorkflowBuilder
                .CreateHandoffBuilderWith(agents[0])
                .WithHandoffs(agents[0], agents[1..])
                .WithHandoffs(agents[1..], agents[0]);

        AIAgent Agent(string name, Cart cart, bool delegates)
        {
            var options = new ChatClientAgentOptions
            {
                Name = name,
                AllowConcurrentInvocation = isParallel,
                AIContextProviders = [new Notebook(this)],
                ChatOptions = new()
                {
                    Instructions = $"You are {name}.",
                    Tools =
                    [
                        .. ToolsOf(cart),
                        .. delegates ? [asSubAgent(Agent($"sub{name}", cart, delegates: false)).AsAIFunction()] : (AITool[])[],
                    ],
                },
            };
            var agent = new ChatClientAgent(client, options);
            return hasMiddleware ? agent.AsBuilder().Use(async (_, call, next, token) => $"<{await next(call, token)}>").Build() : agent;
        }
    }

    private IEnumerable<AITool> ToolsOf(Cart cart)
    {
        var items = cart.Items;
        yield return AIFunctionFactory.Create(() => Log("view", cart), "view");
        yield return AIFunctionFactory.Create((int n) => cart.Count += n % 5, "count");
        yield return Tool("seat", n => cart.Seat = n % 4 == 0 ? null : new Seat(n));
        yield return Tool("pay", n => items.Add(n));
        yield return new ApprovalRequiredAIFunction(Tool("refund", n => cart.Refunds[$"r{n % 3}"] = n));
        yield return Tool(
            "check",
            n =>
            {
                cart.Count++;
                if (n % 2 == 0)
                    throw new PermanentFailure("The check has failed.");
            }
        );

        AIFunction Tool(string name, Action<int> change) =>
            AIFunctionFactory.Create(
                (int n) =>
                {
                    var found = Log($"{name} {n}", cart);
                    Change(n);
                    change(n);
                    return found;
                },
                name
            );
    }

    private string Log(string call, object state)
    {
        var run = AIAgent.CurrentRunContext!;
        var found = JsonSerializer.Serialize(new[] { state, run.Session!.StateBag.GetValue<List<int>>("memo") });
        Calls.Enqueue($"{FunctionInvokingChatClient.CurrentContext!.CallContent.CallId} {run.Agent.Name} {call} {found}");
        return found;
    }

    private IList<AIContent> Answer(ModelRequest request)
    {
        var id = Digest.Of(request.Text);
        var random = new Random(int.Parse(id[..7], NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        var steps = request
            .Messages.Reverse()
            .TakeWhile(message => message.Role != ChatRole.User)
            .Count(message => message.Role == ChatRole.Tool);
        if (random.Next(5) <= steps)
            return [new TextContent($"Answer {id}.")];
        var names = request.Options!.Tools!.Select(tool => tool.Name).OrderBy(_ => random.Next()).ToList();
        var isSubAgent = request.Options.Instructions!.Contains("sub", StringComparison.Ordinal);
        // A handoff ends its agent's loop. A sub-agent asks at each call, and not before all calls of the answer.
        Predicate<string> isAlone = name => name.StartsWith("handoff", StringComparison.Ordinal) || (isSubAgent && name == "refund");
        names = isAlone(names[0]) ? names[..1] : [.. names.Take(random.Next(1, 4)).Where(name => !isAlone(name))];
        return [.. names.Select(name => RequestModel.Call($"{id[..8]}{name}", name, ArgumentsOf(name)))];

        object? ArgumentsOf(string name) =>
            name switch
            {
                "view" or ['h', ..] => null,
                ['s', 'u', 'b', ..] => new { query = $"Help with {id}." },
                _ => new { n = random.Next(1_000_000_000) },
            };
    }

    private sealed record Seat(int Row);

    private sealed class Cart
    {
        public int Count { get; set; }

        public Seat? Seat { get; set; }

        public List<int> Items { get; set; } = [];

        public Dictionary<string, int> Refunds { get; } = [];
    }

    private sealed class Page
    {
        public List<int> Notes { get; set; } = [];
    }

    /// <summary>Its tool holds on to an object of the session, and changes it without telling the session.</summary>
    private sealed class Notebook(GeneratedAgent application) : AIContextProvider
    {
        private readonly ProviderSessionState<Page> pages = new(_ => new Page(), nameof(Notebook));

        protected override ValueTask<AIContext> ProvideAIContextAsync(
            InvokingContext context,
            CancellationToken cancellationToken = default
        )
        {
            var page = pages.GetOrInitializeState(context.Session);
            var note = (int n) =>
            {
                var found = application.Log($"note {n}", page);
                page.Notes.Add(n);
                return found;
            };
            return new(new AIContext { Tools = [AIFunctionFactory.Create(note, "note")] });
        }
    }
}
