using Coordination.Contracts;
using Coordination.Hosting;
using Coordination.Sagas.Runs;
using Coordination.TestHost;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// It uses only what release 0.6 offers, so that the suite can also be tried on that release.
var timeout = TimeSpan.FromSeconds(90);
switch (args)
{
    case ["suspend"]:
        await WithHostAsync(async (runs, run) => _ = await runs.WaitForQuestionAsync(run, timeout) ?? throw new TimeoutException());
        break;
    case ["finish"]:
        await FinishAsync();
        break;
    case ["delete"]:
        await FinishAsync();
        Array.ForEach(Directory.GetFiles(".", "coordination.db*"), File.Delete);
        await FinishAsync();
        break;
    case ["check", var export]:
        (await DeploymentCheck.RunAsync(export, services => AddShop(services.AddCoordinationDefaults("0.6")))).ThrowIfUnsafe();
        break;
    default:
        throw new ArgumentException("Expected suspend, finish, delete or check.");
}

static void AddShop(IServiceCollection services) => services.AddAgent<Search>(Search.Contract);

Task FinishAsync() =>
    WithHostAsync(
        async (runs, run) =>
        {
            var asked = await runs.WaitForQuestionAsync(run, timeout) ?? throw new TimeoutException();
            await runs.AnswerAsync(asked.RunId, asked.StepId, asked.QuestionId, true, answeredBy: "me");
            Console.WriteLine($"Found {(await runs.WaitAsync(run, timeout)).Value}");
        }
    );

static async Task WithHostAsync(Func<RunClient, RunHandle<Item>, Task> use)
{
    var builder = Host.CreateApplicationBuilder();
    AddShop(builder.AddCoordination(defaults: "0.6"));
    using var host = builder.Build();
    await host.StartAsync();
    var runs = host.Services.GetRequiredService<RunClient>();
    await use(runs, await runs.SubmitAsync(Search.Contract, new Item("cup"), new() { IdempotencyKey = "search-1" }));
    await host.StopAsync();
}

internal sealed record Item(string Name);

internal sealed class Search : IAgent<Item, Item>
{
    public static AgentContract<Item, Item> Contract { get; } = new("search");

    public async Task<Item> ExecuteAsync(Item input, AgentContext context, CancellationToken cancellationToken)
    {
        using var generator = new PaidEmbeddings();
        await context.EmbeddingModel(generator).GenerateAsync([input.Name], new() { Dimensions = 2 }, cancellationToken);
        await context.AskPersonAsync("approve", new PersonQuestion<bool>("Is this “płatność” right?"), cancellationToken);
        return input;
    }
}

internal sealed class PaidEmbeddings : IEmbeddingGenerator<string, Embedding<float>>
{
    public async Task<GeneratedEmbeddings<Embedding<float>>> GenerateAsync(
        IEnumerable<string> values,
        EmbeddingGenerationOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await File.AppendAllTextAsync("calls.txt", "called\n", cancellationToken);
        return [.. values.Select(value => new Embedding<float>(new float[] { value.Length, 1 }))];
    }

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
