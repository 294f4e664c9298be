using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Workers;

/// <summary>Converts between JSON and an agent's input and output types.</summary>
internal abstract class AgentAdapter
{
    public abstract bool Compensates { get; }

    public virtual bool CleansUp => false;

    /// <summary>Whether an <see cref="UndoList"/> is the agent's compensation and its clean-up.</summary>
    public virtual bool Undoes => false;

    /// <summary>Whether it votes although its class is no <see cref="IVoter"/>.</summary>
    public virtual bool Votes => false;

    /// <summary>Whether the agent's code and types are in another program.</summary>
    public virtual bool IsRemote => false;

    /// <summary>The pinned MCP servers that the agent uses, besides those that its constructor takes.</summary>
    public virtual IEnumerable<string> McpServers => [];

    /// <summary>The schemas to announce; null if the adapter has no input and output types.</summary>
    public virtual ContractSchemas? Schemas => null;

    public abstract Task<JsonElement> ExecuteAsync(
        IServiceProvider services,
        JsonElement input,
        AgentContext context,
        CancellationToken cancellationToken
    );

    public abstract Task CompensateAsync(
        IServiceProvider services,
        JsonElement input,
        JsonElement output,
        AgentContext context,
        CancellationToken cancellationToken
    );

    /// <summary>Only an adapter that <see cref="CleansUp"/> is given a clean-up.</summary>
    public virtual Task CleanUpAsync(
        IServiceProvider services,
        JsonElement input,
        PerformedEffects effects,
        AgentContext context,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    /// <summary>Returns the names of the effects that the agent can undo. Only an adapter that <see cref="Undoes"/> is asked.</summary>
    public virtual IReadOnlyCollection<string> UndosOf(IServiceProvider services) => throw new NotSupportedException();

    /// <summary>Returns the same names, each with the class of its undo.</summary>
    public virtual IEnumerable<KeyValuePair<string, EffectClass>> UndoClassesOf(IServiceProvider services) => [];

    public virtual Task<VoteAnswer> VoteAsync(
        IServiceProvider services,
        Type voter,
        VoteQuestion question,
        AgentContext context,
        CancellationToken cancellationToken
    ) => ((IVoter)services.GetRequiredService(voter)).VoteAsync(question, context, cancellationToken);

    /// <summary>Whether a class has a clean-up for steps with this input.</summary>
    /// <exception cref="ArgumentException">Its clean-up takes another input, and would never be called.</exception>
    public static bool HasCleanUp(Type agent, Type input)
    {
        var wanted = typeof(ICleanUpAgent<>).MakeGenericType(input);
        var other = Array.Find(
            agent.GetInterfaces(),
            one => one != wanted && one.IsGenericType && one.GetGenericTypeDefinition() == typeof(ICleanUpAgent<>)
        );
        return other is null
            ? agent.IsAssignableTo(wanted)
            : throw new ArgumentException($"{agent.Name} implements {NameOf(other)}, but its steps need {NameOf(wanted)}.", nameof(agent));
    }

    /// <summary>Reads a step's input, and the output of a step to compensate, without calling the agent.</summary>
    /// <exception cref="PermanentFailure">A value does not fit its type.</exception>
    public virtual void Read(JsonElement input, bool validatesNested, JsonElement? output = null) { }

    /// <summary>Completes <see cref="Read"/> with what only the types in another program can tell. It does not call the agent.</summary>
    /// <param name="services">The worker's services.</param>
    /// <param name="input">The step's input.</param>
    /// <param name="output">The output of a step to compensate.</param>
    /// <param name="isExecution">Whether the step is to be executed, and not compensated or cleaned up.</param>
    /// <param name="context">A context that only lends its defaults.</param>
    /// <param name="cancellationToken">Stops the wait for the program.</param>
    public virtual Task ReadRemotelyAsync(
        IServiceProvider services,
        JsonElement input,
        JsonElement? output,
        bool isExecution,
        AgentContext context,
        CancellationToken cancellationToken
    ) => Task.CompletedTask;

    /// <summary>Returns the input with the omitted values that the agent would not supply itself.</summary>
    public JsonElement InputOf(JsonElement input, JsonElement? omitted, AgentContext context)
    {
        context.SessionIfAny?.ChangedPrompts?.Values.Input = input;
        return omitted is null ? input : CallerValues.AddTo(input, CallerValuesOf(input, omitted), context);
    }

    protected virtual IReadOnlyList<CallerValue> CallerValuesOf(JsonElement input, JsonElement? omitted) =>
        CallerValues.Of(input, omitted, typeof(JsonElement));

    public static bool IsAgent(Type type) => ShapesOf(type).Count > 0;

    /// <summary>The adapter for a class that implements <see cref="IAgent{TInput,TOutput}"/> exactly once.</summary>
    public static AgentAdapter For(Type agent)
    {
        var shapes = ShapesOf(agent);
        if (agent.IsAbstract || shapes.Count != 1)
        {
            throw new ArgumentException(
                $"{agent.FullName} must be a concrete class that implements IAgent<TInput, TOutput> once; it is "
                    + (agent.IsAbstract ? "abstract." : $"implemented {shapes.Count} times. Make one class per agent type."),
                nameof(agent)
            );
        }

        var types = shapes[0].GetGenericArguments();
        var hasReversal = HasCleanUp(agent, types[0]) || agent.IsAssignableTo(typeof(ICompensatingAgent<,>).MakeGenericType(types));
        if (hasReversal && agent.IsAssignableTo(typeof(IUndoingAgent)))
        {
            throw new ArgumentException(
                $"{agent.Name} implements IUndoingAgent, which is its compensation and its clean-up. Remove ICompensatingAgent and ICleanUpAgent.",
                nameof(agent)
            );
        }

        return (AgentAdapter)Activator.CreateInstance(typeof(AgentAdapter<,,>).MakeGenericType(agent, types[0], types[1]))!;
    }

    /// <summary>The adapter for a class that serves the contract.</summary>
    /// <exception cref="ArgumentException">The class has other types than the contract, or no plan can carry the input.</exception>
    public static AgentAdapter For(Type agent, AgentContract contract)
    {
        var wanted = typeof(IAgent<,>).MakeGenericType(contract.InputType, contract.OutputType);
        if (ShapesOf(agent) is var shapes && !shapes.Contains(wanted))
        {
            var actual = shapes.Count == 0 ? "no IAgent" : NameOf(shapes[0]);
            throw new ArgumentException(
                $"{agent.Name} cannot serve the contract {contract.Name}: it implements {actual}, and the contract needs {NameOf(wanted)}.",
                nameof(contract)
            );
        }

        // The application may register its converters after its agents, so this must not use AgentJson.
        var input = JsonSerializerOptions.Default.GetTypeInfo(contract.InputType);
        if (input.Kind == JsonTypeInfoKind.Enumerable || Type.GetTypeCode(input.Type) != TypeCode.Object || input.Type == typeof(Guid))
        {
            throw new ArgumentException(
                $"The input of the contract {contract.Name} is {NameOf(input.Type)}, but a step's input must be a JSON object. Wrap it in a record.",
                nameof(contract)
            );
        }

        return For(agent);
    }

    private static string NameOf(Type type) =>
        type.IsGenericType
            ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>"
            : type.FullName ?? type.Name;

    private static List<Type> ShapesOf(Type type) =>
        [.. type.GetInterfaces().Where(i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(IAgent<,>))];
}

internal class AgentAdapter<TAgent, TInput, TOutput> : AgentAdapter
    where TAgent : class, IAgent<TInput, TOutput>
{
    public override bool Undoes => typeof(TAgent).IsAssignableTo(typeof(IUndoingAgent));

    public override bool Compensates => Undoes || typeof(TAgent).IsAssignableTo(typeof(ICompensatingAgent<TInput, TOutput>));

    public override bool CleansUp => Undoes || typeof(TAgent).IsAssignableTo(typeof(ICleanUpAgent<TInput>));

    public override ContractSchemas Schemas =>
        field ??= new()
        {
            Input = AnnouncedSchema.Of(typeof(TInput), isInput: true),
            Output = AnnouncedSchema.Of(typeof(TOutput), isInput: false),
        };

    public override async Task<JsonElement> ExecuteAsync(
        IServiceProvider services,
        JsonElement input,
        AgentContext context,
        CancellationToken cancellationToken
    )
    {
        var typed = ReadInput(input, context.ValidatesNestedInput ? ReadRules.WholeGraph : ReadRules.Strict);
        if (context.NeedsConvertedInput)
        {
            context.TakeConvertedInput(WholeJson.Identifying(typed));
        }

        var agent = Resolve(services);
        if (agent is IUndoingAgent undoing)
        {
            UndoList.Of(undoing).NoteIn(context);
        }

        var output = await agent.ExecuteAsync(typed, context, cancellationToken);
        var json = AgentValue.Write(output);
        ReportLosses(ValueLoss.Of(output, typeof(TOutput), json), context);
        return json;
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
                $"Agent type '{context.AgentType}' cannot compensate: its class does not implement ICompensatingAgent.",
                ReasonCode.NonRetryable
            );
        }

        if (Undoes)
        {
            await UndoAsync(services, await context.Session.EffectsToCleanUpAsync(), context);
            return;
        }

        var typedInput = ReadInput(input, ReadRules.Strict);
        var typedOutput = ReadOutput(output);
        if (MemberMatch.Renaming(output, typeof(TOutput)) is { } notice)
        {
            context.SessionIfAny?.WarnOrRefuse($"The output to compensate may be misread. {notice}");
        }

        var agent = (ICompensatingAgent<TInput, TOutput>)Resolve(services);
        await agent.CompensateAsync(typedInput, typedOutput, context, cancellationToken);
    }

    public override Task CleanUpAsync(
        IServiceProvider services,
        JsonElement input,
        PerformedEffects effects,
        AgentContext context,
        CancellationToken cancellationToken
    ) =>
        Undoes
            ? UndoAsync(services, effects, context)
            : ((ICleanUpAgent<TInput>)Resolve(services)).CleanUpAsync(
                ReadInput(input, ReadRules.Strict),
                effects,
                context,
                cancellationToken
            );

    public override IReadOnlyCollection<string> UndosOf(IServiceProvider services) => UndoList.Of((IUndoingAgent)Resolve(services)).Tools;

    public override IEnumerable<KeyValuePair<string, EffectClass>> UndoClassesOf(IServiceProvider services) =>
        UndoList.Of((IUndoingAgent)Resolve(services)).Classes;

    public override void Read(JsonElement input, bool validatesNested, JsonElement? output = null)
    {
        ReadInput(input, validatesNested ? ReadRules.WholeGraph : ReadRules.Strict);
        if (output is { } json)
        {
            ReadOutput(json);
        }
    }

    protected override IReadOnlyList<CallerValue> CallerValuesOf(JsonElement input, JsonElement? omitted) =>
        CallerValues.Of(input, omitted, typeof(TInput));

    private Task UndoAsync(IServiceProvider services, PerformedEffects effects, AgentContext context) =>
        UndoList.Of((IUndoingAgent)Resolve(services)).RunAsync(effects, context);

    /// <summary>The caller may not need the member, so only strict checks refuse the output. Strict replay does too if the JSON lacks the member.</summary>
    private static void ReportLosses(IReadOnlyList<ValueLoss> losses, AgentContext context)
    {
        const string Subject = "The step's output";
        if (
            context.SessionIfAny?.Policy.RefusesLossyOutput is true
            && losses.FirstOrDefault(loss => loss.Kind is LossKind.Omitted or LossKind.CaseSensitive) is { } omitted
        )
        {
            throw new PermanentFailure(omitted.Describe(Subject).Text, ReasonCode.ContractInvalid);
        }

        if (losses is [var first, ..])
        {
            context.WarnOrRefuse(first.Describe(Subject));
        }
    }

    // The agent itself may have returned null.
    private static TOutput ReadOutput(JsonElement json) =>
        json.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined && default(TOutput) is null ? default!
        : AgentValue.TryRead<TOutput>(json, "output", ReadRules.Tolerant, out var value, out var problem) ? value!
        : throw problem!;

    /// <summary>A caller with a newer type writes its unset members as null, which this agent need not know.</summary>
    private static TInput ReadInput(JsonElement json, ReadRules rules) =>
        AgentValue.TryRead<TInput>(json, "input", rules, out var value, out var problem)
        || AgentValue.TryRead(UnknownMembers.WithoutNulls(json, typeof(TInput)), "input", rules, out value, out problem)
            ? value!
            : throw new PermanentFailure(problem!.Message, problem.ReasonCode) { IsUnread = true };

    protected virtual TAgent Resolve(IServiceProvider services)
    {
        try
        {
            return services.GetRequiredService<TAgent>();
        }
        catch (InvalidOperationException error) when (error.Message.StartsWith("Unable to resolve service", StringComparison.Ordinal))
        {
            // The container's message names only types, so it may travel to the run.
            throw new PermanentFailure(
                $"Register the agent's dependency in the worker's services. {error.Message}",
                ReasonCode.NonRetryable
            );
        }
    }
}
