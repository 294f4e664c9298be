using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Mcp.Server.Worker;

/// <summary>The agents behind the tests' tools.</summary>
public static class ToolAgents
{
    public const int Count = 11;

    public static IServiceCollection AddToolAgents(this IServiceCollection services)
    {
        Add<Person, string>(
            "greeter",
            (person, context, _) =>
            {
                if (person.Name == "stranger")
                    context.Missing("the name");
                return Task.FromResult($"Hello, {person.Name}!");
            }
        );
        Add<JsonElement, JsonElement>("echo", (input, _, _) => Task.FromResult(input));
        Add<Tree, Tree>("tree", (tree, _, _) => Task.FromResult(tree));
        Add<int[], int>("sum", (numbers, _, _) => Task.FromResult(numbers.Sum()));
        Add<Size, string>("writer", (size, _, _) => Task.FromResult(new string('x', size.Characters)));
        Add<JsonElement, string>("failer", (_, _, _) => throw new PermanentFailure("The ledger is closed."));
        Add<Question, bool>("asker", (question, context, _) => Task.FromResult(context.AskPerson<bool>(question.Id, "May I?")));
        Add<JsonElement, Confirmation>(
            "confirmer",
            (_, context, _) => Task.FromResult(context.AskPerson<Confirmation>("confirm", "Go ahead?"))
        );
        Add<JsonElement, Tree>("planner", (_, context, _) => Task.FromResult(context.AskPerson<Tree>("tree", "Which tree?")));
        Add<Question, string>("guarded", RaiseSafeguardAsync);
        Add<Pause, string>(
            "sleeper",
            async (pause, context, cancellationToken) =>
            {
                await context.SleepAsync(TimeSpan.FromSeconds(pause.Seconds), cancellationToken);
                return $"Slept: {pause.Label}";
            }
        );
        return services.ConfigureWorkers(workers =>
            (workers.LeaseTtl, workers.PollInterval) = (TimeSpan.FromSeconds(5), TimeSpan.FromMilliseconds(200))
        );

        void Add<TInput, TOutput>(string type, Func<TInput, AgentContext, CancellationToken, Task<TOutput>> execute) =>
            services.AddSingleton(execute).AddAgent<Scripted<TInput, TOutput>>(type);
    }

    /// <summary>Makes the library ask the question whose id starts like the given one.</summary>
    private static async Task<string> RaiseSafeguardAsync(Question question, AgentContext context, CancellationToken cancellationToken)
    {
        if (question.Id == "effect:")
            return await context.Effect<string>("secret-mail", EffectClass.Irreversible, null, (_, _) => throw new TimeoutException());
        if (question.Id != "runs:more")
            return context.AskPerson<string>(question.Id, "A secret question");
        await context.CallAsync<string>("first", "greeter", new Person("a"), cancellationToken);
        return await context.CallAsync<string>("secret", "greeter", new Person("b"), cancellationToken);
    }

    private sealed class Scripted<TInput, TOutput>(Func<TInput, AgentContext, CancellationToken, Task<TOutput>> execute)
        : IAgent<TInput, TOutput>
    {
        public Task<TOutput> ExecuteAsync(TInput input, AgentContext context, CancellationToken cancellationToken) =>
            execute(input, context, cancellationToken);
    }

    private sealed record Person(string Name);

    private sealed record Tree(string Name, Tree? Left = null, Tree[]? Others = null);

    private sealed record Size(int Characters);

    private sealed record Question(string Id);

    private sealed record Pause(int Seconds, string Label = "");

    private sealed record Confirmation(bool Confirm, string? Name = null);
}
