using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway;

/// <summary>Stands for the class of an agent whose code is in the program.</summary>
internal sealed class RemoteAgent;

/// <summary>Executes the steps of one contract in the program.</summary>
/// <param name="program">The program that has announced the agent. A <see cref="ProgramWorker"/> may have replaced its process.</param>
/// <param name="agent">The agent's entry in its <c>hello</c>.</param>
/// <param name="isVoter">Whether that entry is among the <c>voters</c>.</param>
internal sealed class RemoteAdapter(ProgramConnection program, JsonElement agent, bool isVoter) : AgentAdapter
{
    private static readonly ContextRequests OfContext = new();

    public override bool Undoes => agent.Value("undo").AsMembers().Any();

    public override bool Compensates => Undoes || agent.Flag("compensates");

    public override bool CleansUp => Undoes || agent.Flag("cleansUp");

    public override bool Votes => isVoter;

    public override bool IsRemote => true;

    public override IEnumerable<string> McpServers => agent.Texts("mcp");

    public override IReadOnlyCollection<string> UndosOf(IServiceProvider services) =>
        [.. agent.Value("undo").AsMembers().Select(undo => undo.Name)];

    public override IEnumerable<KeyValuePair<string, EffectClass>> UndoClassesOf(IServiceProvider services) =>
        agent.Value("undo").AsMembers().Select(undo => KeyValuePair.Create(undo.Name, RemoteTools.ClassOf(undo.Value.ToString())));

    public override ContractSchemas? Schemas { get; } =
        (agent.Member("inputSchema") ?? agent.Member("outputSchema")) is null
            ? null
            : new() { Input = agent.Member("inputSchema"), Output = agent.Member("outputSchema") };

    /// <exception cref="ArgumentException">The <c>hello</c> has neither an agent nor a voter, or an invalid one.</exception>
    public static IReadOnlyList<AgentRegistration> AgentsOf(ProgramConnection program)
    {
        AgentRegistration[] all =
        [
            .. program.Hello.Items("agents").Select(agent => RegistrationOf(program, agent, isVoter: false)),
            .. program.Hello.Items("voters").Select(voter => RegistrationOf(program, voter, isVoter: true)),
        ];
        return all.Length > 0 ? all : throw new ArgumentException("The program serves no agent.", nameof(program));
    }

    public override async Task<JsonElement> ExecuteAsync(
        IServiceProvider services,
        JsonElement input,
        AgentContext context,
        CancellationToken cancellationToken
    )
    {
        if (isVoter)
        {
            throw new PermanentFailure($"'{context.AgentType}' is a voter, so it cannot execute steps.", ReasonCode.NonRetryable);
        }

        Read(input, validatesNested: false);
        RequireDeclaredMembers(input, context);
        RemoteUndo.ListOf(agent, (_, _, _) => Task.CompletedTask).NoteIn(context);
        var start = context.NeedsConvertedInput ? new JsonObject { ["reportsInput"] = true } : [];
        var output = AgentValue.Write(await RunAsync("execute", start, services, input, context, cancellationToken));
        return Schemas?.Output is { } schema && RemoteContracts.OutputFault(schema, output) is { } fault
            ? throw new PermanentFailure($"The output does not fit the contract. {fault}", ReasonCode.ContractInvalid)
            : output;
    }

    public override async Task CompensateAsync(
        IServiceProvider services,
        JsonElement input,
        JsonElement output,
        AgentContext context,
        CancellationToken cancellationToken
    )
    {
        if (!Compensates)
        {
            throw new PermanentFailure(
                $"Agent type '{context.AgentType}' cannot compensate: its program declares no compensation.",
                ReasonCode.NonRetryable
            );
        }

        await (
            Undoes
                ? CleanUpAsync(services, input, await context.Session.EffectsToCleanUpAsync(), context, cancellationToken)
                : RunAsync("compensate", new() { ["output"] = NodeOf(output) }, services, input, context, cancellationToken)
        );
    }

    public override Task CleanUpAsync(
        IServiceProvider services,
        JsonElement input,
        PerformedEffects effects,
        AgentContext context,
        CancellationToken cancellationToken
    ) =>
        Undoes
            ? RunAsync("undo", [], services, input: default, context, cancellationToken, effects)
            : RunAsync(
                "cleanUp",
                new() { ["effects"] = new JsonArray([.. effects.All.Select(RemoteUndo.Describe)]) },
                services,
                input,
                context,
                cancellationToken
            );

    public override async Task<VoteAnswer> VoteAsync(
        IServiceProvider services,
        Type voter,
        VoteQuestion question,
        AgentContext context,
        CancellationToken cancellationToken
    ) =>
        RemoteVotes.Read(
            await RunAsync("vote", new() { ["question"] = RemoteVotes.Describe(question) }, services, default, context, cancellationToken)
        );

    public override void Read(JsonElement input, bool validatesNested, JsonElement? output = null)
    {
        if (Schemas?.Input is { } schema && RemoteContracts.InputFault(schema, input) is { } fault)
        {
            throw new PermanentFailure(fault, ReasonCode.ContractInvalid) { IsUnread = true };
        }
    }

    public override async Task ReadRemotelyAsync(
        IServiceProvider services,
        JsonElement input,
        JsonElement? output,
        bool isExecution,
        AgentContext context,
        CancellationToken cancellationToken
    )
    {
        if (isExecution)
        {
            RequireDeclaredMembers(input, context);
        }
        else if (Undoes)
        {
            return;
        }

        try
        {
            var start = output is { } json ? new JsonObject { ["output"] = NodeOf(json) } : [];
            await context.RunAsync(() => RunAsync("read", start, services, input, context, cancellationToken));
        }
        catch (PermanentFailure unknownMethod) when (!unknownMethod.IsUnread)
        {
            // An SDK of release 0.6 converts the input, and then refuses the method.
        }
    }

    protected override IReadOnlyList<CallerValue> CallerValuesOf(JsonElement input, JsonElement? omitted) =>
        RemoteDefaultValues.Of(Schemas?.Input, omitted);

    private static AgentRegistration RegistrationOf(ProgramConnection program, JsonElement agent, bool isVoter)
    {
        var contract = RemoteContracts.Of(agent);
        _ = RemoteUndo.ListOf(agent, (_, _, _) => Task.CompletedTask);
        var options = new AgentOptions
        {
            IsTyped = true,
            StrictReplay = true,
            Contract = contract.Name,
            Definition = agent.TextOrNull("definition"),
            RetryUnknown = agent.Flag("retryUnknown"),
            KeepModelAnswers = agent.Flag("keepModelAnswers"),
            Contained = agent.Choice("contained"),
            KeepPrompts = agent.Flag("keepPrompts"),
            WaitInPlace = agent.Duration("waitInPlaceMs"),
            Owner = agent.TextOrNull("owner"),
            Contact = agent.TextOrNull("contact"),
            Purpose = agent.TextOrNull("purpose"),
            Calls = agent.Member("calls") is { } calls ? RunSettings.CallsOf(calls) : null,
            VotingKey = isVoter ? RemoteVotes.KeyOf(contract.AgentType) : null,
        };
        if (agent.Count("concurrency") is { } concurrency)
        {
            options.Concurrency = concurrency;
        }

        Array.ForEach(agent.Texts("continuesFrom"), options.ContinuesFrom.Add);
        Array.ForEach(agent.Texts("unguarded"), options.Unguarded.Add);
        foreach (var tool in agent.Value("tools").AsMembers())
        {
            options.Tools[tool.Name] = RemoteTools.ClassOf(tool.Value.ToString());
        }

        return new AgentRegistration(contract.AgentType, options, typeof(RemoteAgent), new RemoteAdapter(program, agent, isVoter))
        {
            KnownDefaults = RemoteDefaults.KnownTo(program),
        };
    }

    private static JsonNode? NodeOf(JsonElement json) =>
        json.ValueKind == JsonValueKind.Undefined ? null : JsonSerializer.SerializeToNode(json);

    private void RequireDeclaredMembers(JsonElement input, AgentContext context)
    {
        if (
            context.Session.Defaults.CheckInputsInSdks
            && Schemas?.Input is { } declared
            && RemoteContracts.DroppedInput(declared, input) is { } dropped
        )
        {
            throw new PermanentFailure(dropped, ReasonCode.ContractInvalid) { IsUnread = true };
        }
    }

    /// <inheritdoc cref="RepeatedEffects.Options"/>
    private (string Loop, string Retry) RepeatOptions() =>
        program.Version == 1 ? ("name an argument that differs in the option scope", "name any argument in the option scope")
        : program.IsPython ? ("add a key, as in key=month", "add once=True")
        : ("add a key, as in { key: month }", "add { once: true }");

    private Task<JsonElement> RunAsync(
        string method,
        JsonObject start,
        IServiceProvider services,
        JsonElement input,
        AgentContext context,
        CancellationToken cancellationToken,
        PerformedEffects? toUndo = null
    )
    {
        start["agentType"] = agent.TextOrNull("agentType");
        context.CompensateOption = program.IsPython
            ? ("compensate=True", "compensate=False")
            : ("{ compensate: true }", "{ compensate: false }");
        (start["type"], start["contract"], start["method"], start["input"]) = ("start", agent.Text("contract"), method, NodeOf(input));
        (start["runId"], start["rootRunId"], start["stepId"]) = (context.RunId, context.RootRunId, context.StepId);
        (start["attempt"], start["tenant"], start["deadline"]) = (context.Attempt, context.Tenant, context.Deadline);
        start["startedAt"] = context.StartedAt;
        start["caller"] = JsonSerializer.SerializeToNode(context.Caller, JsonSerializerOptions.Web);
        start["requestBody"] = context.RequestBody is { } body ? NodeOf(body) : null;
        (start["fencingToken"], start["traceparent"]) = (context.FencingToken, Activity.Current?.Id);
        (context.Session.IsRemote, context.Session.Failures.NameOfMissing) = (true, "ctx.missing");
        context.Session.Repeated.Options = RepeatOptions();
        context.Session.Repeated.RetryOfChild = program.IsPython ? "add once=True" : "add { once: true }";
        context.Session.Children.NameOfAcceptance = program.IsPython ? "ctx.accept_standing_acts" : "ctx.acceptStandingActs";
        // An SDK of release 0.6 reads the release, and later ones the behaviours.
        start["defaults"] = context.Session.Defaults.Release;
        start["behaviors"] = new JsonArray([.. context.Session.Defaults.SdkBehaviors.Select(name => (JsonNode)name)]);
        IRequestHandler[] handlers = [OfContext, .. services.GetService<IEnumerable<IRequestHandler>>() ?? []];
        var current = services.GetService<ProgramWorker>()?.Program ?? program;
        var execution = new RemoteExecution(current, context, services, handlers, agent) { Effects = toUndo };
        context.Session.Unrecorded.ThrowIfStateIsLost();
        Array.ForEach(handlers, handler => handler.Describe(execution, start));
        return RemoteScope.RunAsync(execution, start, isCall: false, cancellationToken);
    }
}
