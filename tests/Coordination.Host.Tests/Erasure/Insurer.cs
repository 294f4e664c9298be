using System.Data.Common;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Monitor;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Coordination.Host.Tests.Erasure;

/// <summary>An application with a monitor, whose agents put the customer's name into every kind of value.</summary>
internal sealed class Insurer(WebApplication app, DbConnection connection, DirectoryInfo folder) : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly AgentContract<Job, Job> Chat = new("adviser");
    private static readonly string[] Voters = ["coverage", "fraud", "pricing"];

    public DbConnection Connection => connection;
    public DirectoryInfo Folder => folder;
    public RunClient Runs => Get<RunClient>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<Insurer> StartAsync(bool onServers)
    {
        var folder = Directory.CreateTempSubdirectory("coordination-erasure-");
        var database = onServers
            ? await (await TestServers.Postgres(Token)).NewInstallationAsync(Token)
            : Path.Combine(folder.FullName, "insurer.db");
        var broker = onServers ? await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token) : null;
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(c =>
            (broker is null ? c.UseInMemory().UseSqlite(database) : c.UseRabbitMq(broker.AbsoluteUri).UsePostgres(database))
                .AddRuns()
                .AddConsensus(consensus =>
                {
                    foreach (var voter in Voters)
                        consensus.Voters.Add(new VoterProfile { Name = voter, Family = voter });
                    consensus.Policies.Add(new BallotPolicy { Name = "claims", Voters = [.. Voters] });
                })
        );
        builder.Services.AddRunClient().AddSingleton<Payments>().AddModelPrice("echo", new ModelPrice(1_000_000, 2_000_000));
        builder.Services.AddAgent<Handler>("handler", agent => (agent.KeepPrompts, agent.WaitInPlace) = (true, TimeSpan.Zero));
        builder.Services.AddAgent<Clerk>("clerk").AddAgent<Adviser>(Chat);
        foreach (var voter in Voters)
            builder.Services.AddVoter<Reviewer>(voter);
        builder.Services.AddCoordinationMonitor(monitor => monitor.AllowAnonymous([.. MonitorRoles.All]));
        builder.Services.AddErasureClient();
        var app = builder.Build();
        await app.Services.MigrateFromTemplateAsync(Token);
        await app.StartAsync(Token);
        DbConnection connection = onServers
            ? new NpgsqlConnection(database)
            : new SqliteConnection($"Data Source={database};Pooling=False");
        await connection.OpenAsync(Token);
        return new Insurer(app, connection, folder);
    }

    public T Get<T>()
        where T : notnull => app.Services.GetRequiredService<T>();

    public static SubmitOptions OptionsOf(string customer, string key) =>
        new()
        {
            IdempotencyKey = $"{key}-{customer}",
            Requester = customer,
            FairnessKey = customer,
            Labels = [new("customer", customer)],
        };

    public static RunPlan ClaimOf(string customer) =>
        Plan.Named("claim")
            .Budget(usd: 100)
            .Step("handle", "handler", new Job(customer, "handle"))
            .Step("file", "clerk", new Job(customer, "record"), after: ["handle"])
            .Records($"file/{customer.Length}")
            .Locks($"customer/{customer}")
            .Build();

    /// <summary>Runs a claim with a model call, a message, a question, a child run, a vote and a record to its end.</summary>
    public async Task<Guid> ClaimAsync(string customer)
    {
        var run = await Runs.SubmitAsync(ClaimOf(customer), OptionsOf(customer, "claim"), Token);
        await Runs.SendAsync(run, $"note-{customer}", customer, id: customer, Token);
        await Eventually.Until(async () => await Runs.GetQuestionsAsync(run, Token) is [_], MaxWait, "the question", Token);
        await Runs.AnswerAsync(run, "handle", (await Runs.GetQuestionsAsync(run, Token))[0].QuestionId, customer, customer, Token);
        (await Runs.WaitAsync(run, MaxWait, Token)).Status.ShouldBe("completed");
        (await Runs.WatchAsync(run, cancellationToken: Token).ToListAsync(Token)).ShouldContain(one => one.Text == customer);
        return run;
    }

    /// <summary>Has a conversation of three turns. Only the last one has the customer's label.</summary>
    public async Task ChatAsync(string customer)
    {
        foreach (var turn in Enumerable.Range(1, 3))
        {
            var options = turn < 3 ? null : new SubmitOptions { Labels = [new("customer", customer)] };
            await Runs.WaitAsync(
                await Runs.Conversation(Chat, customer).SendAsync(new(customer, "chat"), $"{customer}-{turn}", options, Token),
                MaxWait,
                Token
            );
        }
    }

    public Task<Guid> SubmitAsync(string customer, string task) =>
        Runs.SubmitAsync(
            Plan.Named(task).Step(task, "clerk", new Job(customer, task)).Build(),
            OptionsOf(customer, task) with
            {
                IdempotencyKey = null,
                BusinessScope = $"{task}-{customer}",
            },
            Token
        );

    public async Task<RunInfo> RunAsync(string customer, string task) =>
        await Runs.WaitAsync(await SubmitAsync(customer, task), MaxWait, Token);

    /// <summary>Returns a query's rows as lines.</summary>
    public async Task<string[]> QueryAsync(string sql)
    {
        var text = connection is NpgsqlConnection ? sql : sql.Replace("coordination.", "", StringComparison.Ordinal);
        return [.. (await MarkerScan.QueryAsync(connection, text)).Select(row => string.Join(' ', row))];
    }

    /// <summary>Waits until no message, step or cost is on its way.</summary>
    public Task IdleAsync() =>
        Eventually.Until(
            async () =>
                await QueryAsync(
                    """
                    SELECT 1 FROM coordination.outbox WHERE token IS NULL UNION ALL SELECT 1 FROM coordination.spend WHERE NOT settled
                    UNION ALL SELECT 1 FROM coordination.step_claim WHERE state <> 'done'
                    UNION ALL SELECT 1 FROM coordination.run WHERE run_id NOT IN (SELECT run_id FROM coordination.monitor_run WHERE ended_at IS NOT NULL)
                    """
                )
                    is [],
            MaxWait,
            "the application to be idle",
            Token
        );

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync(CancellationToken.None);
        await app.DisposeAsync();
        await connection.DisposeAsync();
        folder.Delete(recursive: true);
    }

    internal enum Verdict
    {
        Pay,
        Deny,
    }

    internal sealed record Job(string Customer, string Task, string Scan = "");

    internal sealed class Payments : System.Collections.Concurrent.ConcurrentQueue<string>;

    internal sealed class Handler : IAgent<Job, string>
    {
        public async Task<string> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            var name = input.Customer;
            context.Publish((await context.Ask(new Echo(), [new(ChatRole.User, name)])).Text, $"reply-{name}");
            await context.ReportProgressAsync(10, name, cancellationToken);
            await context.Read("address", new { name }, _ => Task.FromResult(name));
            await context.ReceiveAsync<string>($"note-{name}", MaxWait, cancellationToken);
            context.AskPerson<string>($"confirm-{name}", $"Is this {name}?");
            await context.CallAsync<string>($"pay-{name}", "clerk", new Job(name, "pay", name.PadRight(300_000, '.')), cancellationToken);
            await context.VoteAsync<Verdict>($"review-{name}", "claims", $"Pay {name}?", input, cancellationToken);
            await context.KeepAsync($"state-{name}", name);
            await context.KeepAsync($"context-{name}", name.PadRight(100_000, '.'));
            context.Show($"claim-{name}", name);
            // A result of this size splits the run.
            return name.PadRight(9_000, '.');
        }
    }

    internal sealed class Clerk(Payments payments) : IAgent<Job, string>
    {
        private static readonly EffectTool Pay = new("pay") { Scope = ["name"], OncePer = TimeSpan.FromDays(1) };

        public async Task<string> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            var name = input.Customer;
            switch (input.Task)
            {
                case "pay":
                    await context.Effect(Pay, new { name }, (_, token) => Task.Run(() => payments.Enqueue(name), token));
                    break;
                case "record":
                    context.Record<string>($"file/{name.Length}").Set(name);
                    break;
                case "ask":
                    return (await context.Ask(new Echo(), [new(ChatRole.User, name)])).Text;
                case "wait":
                    return context.AskPerson<string>("go", name);
                case "doubt":
                    await context.Effect(new EffectTool("sms"), new { name }, (_, _) => Task.FromException(new TimeoutException(name)));
                    break;
                default:
                    throw new PermanentFailure($"{name} is not insured.");
            }
            return name;
        }
    }

    internal sealed class Adviser : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            context.Conversation.History.Add(new(ChatRole.User, input.Customer));
            context.Conversation.History.AddMessages(await context.Ask(new Echo(), context.Conversation.History));
            context.Conversation.State<string>().Set(input.Customer);
            return input;
        }
    }

    internal sealed class Reviewer : IVoter
    {
        public async Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken)
        {
            var opinion = await context.Ask(new Echo(), [new(ChatRole.User, question.ReadSubject<Job>()!.Customer)]);
            return VoteAnswer.For(nameof(Verdict.Pay), rationale: opinion.Text, evidence: [opinion.Text]);
        }
    }

    private sealed class Echo : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) =>
            Task.FromResult(
                new ChatResponse(new ChatMessage(ChatRole.Assistant, messages.Last().Text))
                {
                    ModelId = "echo",
                    Usage = new() { InputTokenCount = 100, OutputTokenCount = 10 },
                }
            );

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException("The agents do not stream.");

        public object? GetService(Type serviceType, object? serviceKey = null) =>
            serviceType == typeof(ChatClientMetadata) ? new ChatClientMetadata(defaultModelId: "echo") : null;

        public void Dispose() { }
    }
}
