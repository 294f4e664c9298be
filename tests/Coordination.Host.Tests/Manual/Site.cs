using System.Diagnostics;
using System.Text.RegularExpressions;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Generic = Microsoft.Extensions.Hosting.Host;
using ParkedMessage = Coordination.Persistence.ParkedMessage;

namespace Coordination.Host.Tests.Manual;

/// <summary>
/// What the manual's reader has: a host, and a folder to type in. Whatever a page writes in capitals (RUN, KEY, BALLOT, STOP, LETTER) is there when it is typed: a run whose mail
/// may have been sent, a ballot that waits for a person, a stop in force, a dead letter.
/// </summary>
public sealed partial class Site : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-site-");
    private readonly CancellationTokenSource stop = new();
    private readonly List<Process> others = [];
    private readonly Dictionary<string, string?> environment = new(StringComparer.Ordinal);
    private readonly string url = $"http://127.0.0.1:{FreePort.Next()}";
    private Task<Typed> host = Task.FromResult(new Typed(0, "", ""));
    private IHost? agents;
    private Uri broker = new("amqp://nobody/");
    private Uri management = new("http://nobody/");
    private string database = "";
    private (Guid Run, string Key)? doubt;
    private Guid? ballot;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private T Agents<T>()
        where T : notnull => agents!.Services.GetRequiredService<T>();

    public async ValueTask InitializeAsync()
    {
        var rabbit = await TestServers.Rabbit(Cancel);
        broker = await rabbit.NewVirtualHostAsync(Cancel);
        management = new UriBuilder(rabbit.Management) { UserName = Login(0), Password = Login(1) }.Uri;
        database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        foreach (var name in new[] { "docs", "tests" })
            Directory.CreateSymbolicLink(PathOf(name), Path.Combine(ManualBlock.Root, name));
        Write("stricter.json", """{ "rule": "weighted", "threshold": "2/3", "diversity": 2 }""");
        Write("tokens.json", """{ "tokens": [] }""");
        // Voters and policies as the first page about ballots has them.
        Write("consensus.json", ManualBlock.Of("docs/start/first-ballot.md").First(block => block.Mark == "json").Text);
        environment["Coordination__Broker"] = broker.ToString();
        environment["Coordination__Database"] = database;
        environment["Coordination__Urls"] = url;
        environment["Coordination__ConsensusFile"] = PathOf("consensus.json");

        host = Task.Run(() => Typed.RunAsync(environment, ["host", "--migrate"], cancellationToken: stop.Token), Cancel);
        await Eventually.Until(
            async () => host.IsCompleted || (await Typed.RunAsync("health", "--url", url)).ExitCode == ExitCode.Ok,
            MaxWait,
            "the host to be ready",
            Cancel
        );
        host.IsCompleted.ShouldBeFalse(host.IsCompleted ? (await host).All : "");
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(c => c.UseRabbitMq(broker.ToString()).UsePostgres(database));
        builder.Services.AddRunClient();
        builder.Services.AddAgent<Mailer>("mailer");
        foreach (var voter in new[] { "refund-desk", "goodwill", "fraud-desk" })
            builder.Services.AddVoter<Voter>(voter);
        agents = builder.Build();
        await agents.StartAsync(Cancel);
        await KnownAsync("mailer");

        string Login(int part) => Uri.UnescapeDataString(rabbit.Amqp.UserInfo.Split(':')[part]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var other in others)
        {
            other.Kill(entireProcessTree: true);
            other.Dispose();
        }
        if (agents is not null)
        {
            await agents.StopAsync();
            agents.Dispose();
        }
        await stop.CancelAsync();
        await host;
        stop.Dispose();
        // Users and roles belong to the servers, which other tests share.
        var teams = await Typed.RunAsync(environment, ["teams", "list", "--json"]);
        foreach (var team in teams.Json.EnumerateArray().Select(team => team.GetProperty("name").GetString()!))
            await Typed.RunAsync(environment, ["teams", "remove", team, "--anyway", "--management", management.ToString()]);
        folder.Delete(recursive: true);
    }

    /// <summary>Puts a file into the reader's folder.</summary>
    public void Write(string name, string text) => File.WriteAllText(PathOf(name), text);

    /// <summary>Types a line of a page and waits for its end. A program that goes on by itself is left running.</summary>
    public async Task<string> TypeAsync(string line)
    {
        var typed = await FilledAsync(Comment().Replace(line, ""));
        if (!typed.StartsWith("coordination ", StringComparison.Ordinal))
            return await StartAsync(typed);

        var redirected = Redirected().Match(typed);
        var (input, output) = (redirected.Groups["input"], redirected.Groups["output"]);
        var words = await WordsAsync(redirected.Success ? typed[..redirected.Index] : typed);
        var ended = await Typed.RunAsync(
            environment,
            [.. words.Skip(1).Select(word => File.Exists(PathOf(word)) ? PathOf(word) : word)],
            // At a terminal some commands ask whether that is meant.
            input.Success
                ? await File.ReadAllTextAsync(PathOf(input.Value), Cancel)
                : "y\n",
            isInteractive: !input.Success,
            cancellationToken: Cancel
        );
        ended.ExitCode.ShouldBe(ExitCode.Ok, $"{typed}\n{ended.All}");
        if (output.Success)
            Write(output.Value, ended.Out);
        return ended.All;
    }

    public async Task<IReadOnlyList<string>> AskAsync(string sql)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(await FilledAsync(sql));
        await using var reader = await command.ExecuteReaderAsync(Cancel);
        return [.. Enumerable.Range(0, reader.FieldCount).Select(reader.GetName)];
    }

    private string PathOf(string name) => Path.Combine(folder.FullName, name);

    private async Task<string> FilledAsync(string line)
    {
        var text = line.Replace("amqp://guest:guest@localhost:5672/", broker.ToString(), StringComparison.Ordinal)
            .Replace("http://guest:guest@localhost:15672", management.ToString(), StringComparison.Ordinal);
        if (Names("RUN"))
        {
            var (run, key) = doubt ?? await DoubtAsync();
            // Somebody's word settles it.
            doubt = line.Contains(" resolve ", StringComparison.Ordinal) ? null : (run, key);
            text = Put(Put(text, "RUN", run), "KEY", key);
        }
        if (Names("BALLOT"))
        {
            var (reports, answers) = (
                line.Contains(" report ", StringComparison.Ordinal),
                line.Contains(" answer ", StringComparison.Ordinal)
            );
            var asked = reports || ballot is null ? await BallotAsync(decided: reports) : ballot.Value;
            ballot = reports || answers ? null : asked;
            text = Put(text, "BALLOT", asked);
        }
        if (Names("LETTER"))
            text = Put(text, "LETTER", await ParkAsync());
        if (Names("STOP"))
            text = Put(text, "STOP", (await Typed.RunAsync(environment, ["stops", "--json"])).Json[0].GetProperty("id").GetString()!);
        return text.EndsWith("coordination health", StringComparison.Ordinal) ? $"{text} --url {url}" : text;

        bool Names(string word) => Regex.IsMatch(line, $@"\b{word}\b", RegexOptions.None, TimeSpan.FromSeconds(1));
        static string Put(string text, string word, object value) =>
            Regex.Replace(text, $@"\b{word}\b", $"{value}", RegexOptions.None, TimeSpan.FromSeconds(1));
    }

    /// <summary>The words of a command, as a shell takes them apart.</summary>
    private async Task<string[]> WordsAsync(string command)
    {
        using var shell = Shell($"printf '%s\\0' {command}");
        var words = await shell.StandardOutput.ReadToEndAsync(Cancel);
        await shell.WaitForExitAsync(Cancel);
        return words.Split('\0')[..^1];
    }

    /// <summary>Other programs than ours: agents, which do not end.</summary>
    private async Task<string> StartAsync(string command)
    {
        others.Add(Shell($"exec {command}"));
        await KnownAsync(command.Split(' ')[^1]);
        return "";
    }

    // The system's own python3 comes first: it has the system's packages.
    private Process Shell(string script) =>
        Process.Start(
            new ProcessStartInfo("sh", ["-c", $"PATH=/usr/bin:$PATH; {script}"])
            {
                WorkingDirectory = folder.FullName,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }
        )!;

    private Task KnownAsync(string agentType) =>
        Eventually.Until(
            async () => (await Agents<RunClient>().GetAgentTypesAsync(Cancel)).Contains(agentType),
            MaxWait,
            $"agent type {agentType} to be known",
            Cancel
        );

    /// <summary>A run that waits for a person's word about a mail that may have been sent.</summary>
    private async Task<(Guid Run, string Key)> DoubtAsync()
    {
        var run = await Agents<RunClient>().SubmitAsync(Plan.Named("letters").Step("letter", "mailer", new Letter("eve")));
        var key = "";
        await Eventually.Until(
            async () =>
            {
                var asked = (
                    await Typed.RunAsync(environment, ["effects", "list", "--run", $"{run}", "--status", "indoubt", "--json"])
                ).Json;
                key = asked.GetArrayLength() == 1 ? asked[0].GetProperty("key").GetString()! : "";
                return key.Length > 0
                    && (await Typed.RunAsync(environment, ["runs", "show", $"{run}", "--json"])).Out.Contains("\"effect:");
            },
            MaxWait,
            "the question about a mail",
            Cancel
        );
        return (run, key);
    }

    /// <summary>A ballot that its voters left to people, or one that somebody has answered.</summary>
    private async Task<Guid> BallotAsync(bool decided)
    {
        var ballots = Agents<BallotClient>();
        var opened = await ballots.OpenAsync(
            new BallotRequest
            {
                Policy = "refund",
                Question = "Refund at once?",
                Options = [BallotRequest.Option("refund"), BallotRequest.Option("review")],
                Flags = ["fraud"],
            }
        );
        await BecomesAsync("people");
        if (decided)
        {
            await TypeAsync($"coordination ballots answer {opened} review");
            await BecomesAsync("decided");
        }
        return opened;

        Task BecomesAsync(string status) =>
            Eventually.Until(
                async () => (await ballots.GetAsync(opened, Cancel))?.Status == status,
                MaxWait,
                $"ballot {opened} to be {status}",
                Cancel
            );
    }

    /// <summary>A dead letter, and a file with its mended body.</summary>
    private async Task<long> ParkAsync()
    {
        var run = Guid.CreateVersion7();
        var message = new StepProgress
        {
            RunId = run,
            StepId = "one",
            Attempt = 1,
        };
        var sender = new Sender
        {
            Type = "test",
            Instance = "one",
            Build = "1",
        };
        var letters = Agents<IDeadLetters>();
        await letters.ParkAsync(
            new ParkedMessage
            {
                Endpoint = Wire.RunsEndpoint,
                Reason = ReasonCode.RetryBudgetExhausted,
                Detail = "The bank is away.",
                Message = ContractOutgoing.To(
                    Wire.RunsEndpoint,
                    message,
                    new EnvelopeFactory(sender, TimeProvider.System).Root(run, Envelope.DefaultTenant) with
                    {
                        RunId = run,
                    }
                ) with
                {
                    GroupId = run,
                },
            },
            Cancel
        );
        return (await letters.ListAsync(null, run, 1, Cancel))[0].Id;
    }

    [GeneratedRegex(@"\s+#.*$", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Comment();

    [GeneratedRegex(@"\s+(<\s*(?<input>\S+)|>\s*(?<output>\S+))$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Redirected();

    private sealed record Letter(string To);

    private sealed record Receipt(int Number);

    /// <summary>Nobody ever knows whether its mails were sent.</summary>
    private sealed class Mailer : IAgent<Letter, Receipt>
    {
        private static readonly EffectTool Mail = new("mail") { Scope = ["to"] };

        public Task<Receipt> ExecuteAsync(Letter input, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect<Receipt>(Mail, new { to = input.To }, (_, _) => throw new IOException("The connection broke."));
    }

    /// <summary>Says refund, unless it is the fraud desk.</summary>
    private sealed class Voter : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For(context.AgentType == "fraud-desk" ? "review" : "refund", 0.9));
    }
}
