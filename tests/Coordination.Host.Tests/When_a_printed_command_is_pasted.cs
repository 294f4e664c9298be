using System.CommandLine.Parsing;
using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using Coordination.Client;
using Coordination.Host.Ballots;
using Coordination.Host.Budgets;
using Coordination.Host.CommandLine;
using Coordination.Host.Development;
using Coordination.Host.Runs;
using Coordination.Host.Schedules;
using Coordination.Host.Teams;
using Coordination.Monitor;
using Coordination.Testing;
using Coordination.Workers;
using Npgsql;

namespace Coordination.Host.Tests;

/// <summary>Real shells run the printed line with a stub, and the real parser reads the words that the stub received.</summary>
public sealed class When_a_printed_command_is_pasted
{
    private const string Id = "0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55";
    private static readonly Guid Run = Guid.Parse(Id);
    private static readonly string[] Shells = ["sh", "bash"];

    private static readonly string[] Awkward =
    [
        "plain-1",
        "$(echo x)",
        "`echo x`; echo y | cat",
        "it's \"so\"  \\",
        "* {a,b} $PWD !! #",
        "~",
        "--json",
        "--",
        "-h",
        "/h",
        "@notes",
        "answer",
        "e\u0301 日本 😀",
        "-a\tb\r\n\u001b[2J\u202e1 %s \\n ')\"",
        "line\n\n",
    ];

    [Fact]
    public async Task The_id_of_a_question_arrives_unchanged()
    {
        foreach (var text in Awkward)
        {
            (await ValuesAsync(new QuestionRow(Run, "pay", $"effect:{text}:1").Command)).ShouldBe([Id, text, "VERDICT"]);
            (await ValuesAsync(new QuestionRow(Run, "--cron", text).Command)).ShouldBe([Id, "--cron", text, "JSON"]);
        }
    }

    [Fact]
    public async Task The_id_of_a_budget_arrives_unchanged()
    {
        foreach (var text in Awkward)
            (await ValuesAsync(BudgetSummary.RaiseCommand(text, usd: true, tokens: false))).ShouldBe([text, "N"], ignoreOrder: true);
    }

    [Fact]
    public async Task The_values_of_an_operation_arrive_unchanged()
    {
        foreach (var text in Awkward)
        {
            var json = JsonSerializer.SerializeToElement(text);
            var request = new OperationRequest
            {
                Kind = AuditKind.RunAnswer,
                Targets =
                [
                    new OperationTarget
                    {
                        Run = Run,
                        Ballot = Run,
                        Step = text,
                        Question = text,
                        Effect = text,
                    },
                ],
                Parameters = new OperationParameters
                {
                    Answer = json,
                    Option = json,
                    Verdict = text,
                    FromStep = text,
                },
                Reason = text,
            };

            await CheckAsync(AuditKind.RunAnswer, Id, text, text, json.GetRawText());
            await CheckAsync(AuditKind.EffectResolve, Id, text, text, text);
            await CheckAsync(AuditKind.BallotAnswer, Id, text, text);
            await CheckAsync(AuditKind.RunAgain, Id, text, text);

            async Task CheckAsync(string kind, params string[] values) =>
                (await ValuesAsync(CommandLines.Of(request with { Kind = kind })!)).ShouldBe(values, ignoreOrder: true);
        }
    }

    [Fact]
    public async Task A_long_list_of_dead_letters_is_whole_or_has_no_command()
    {
        (await ValuesAsync(Retry(30)!)).Length.ShouldBe(30);
        Retry(1_000).ShouldBeNull();

        static string? Retry(int count) =>
            CommandLines.Of(
                new OperationRequest
                {
                    Kind = AuditKind.DeadLetterRetry,
                    Targets = [.. Enumerable.Range(1, count).Select(letter => new OperationTarget { Letter = letter })],
                }
            );
    }

    [Fact]
    public async Task Each_option_of_a_ballot_has_its_own_command()
    {
        await using var printed = new StringWriter();
        var ballot = Activator.CreateInstance<BallotInfo>() with { BallotId = Run, Status = "people", Options = Awkward };

        BallotPrinter.Print(ballot, [], new Output(new Terminal(TextReader.Null, printed, printed), json: false));

        var commands = printed.ToString().Split("answer with: ")[1..];
        commands.Length.ShouldBe(Awkward.Length + 1);
        foreach (var (command, option) in commands.Zip(Awkward.Append("none")))
            (await ValuesAsync(command)).ShouldBe([Id, option]);
    }

    [Fact]
    public async Task The_settings_of_a_team_keep_an_apostrophe()
    {
        var target = new TeamTarget(new NpgsqlConnectionStringBuilder { Database = "ann's" }, Broker: null);
        var setting = target.SettingsOf("team", new TeamSecrets(Broker: null, "secret", AreGenerated: true)).Single();

        var words = await WordsAsync($"{setting}; coordination \"$Coordination__Database\"");

        new NpgsqlConnectionStringBuilder(words.Single()).Database.ShouldBe("ann's");
    }

    [Fact, Trait("long", "overlap")]
    public async Task In_PowerShell_a_program_receives_every_value_unchanged()
    {
        string[] values =
        [
            .. Awkward,
            "it\u2019s; echo x",
            "\u201cso\u201d\t",
            "-a.b",
            "-a:b",
            "a,b",
            "1kb",
            "0x10",
            @"C:\Ann's files\",
            "",
        ];
        var commands = values.Select(value => PrintedCommand.Of("runs answer", value).Option("note", value).ToString()).ToList();
        var translated = commands.Select(command => Harmless.Of(PowerShellCommand.Of(command)));

        var printed = await RunAsync(
            ShellKind.PowerShell.Running(string.Join('\n', translated).Replace("coordination ", @"printf '%s\0' "))
        );

        printed.Split('\0')[..^1].ShouldBe(await WordsAsync(string.Join('\n', commands)));
    }

    [Fact, Trait("long", "overlap")]
    public async Task In_PowerShell_the_request_that_dev_prints_posts_its_body()
    {
        const string Body = """{"input":{"text":"it's $5"}}""";
        var url = $"http://127.0.0.1:{FreePort.Next()}/";
        using var server = new HttpListener { Prefixes = { url } };
        server.Start();

        var printed = RunAsync(ShellKind.PowerShell.Running(DevApplication.Request($"{url}runs?wait=10", Body, isForPowerShell: true)));
        var call = await server.GetContextAsync().WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        await call.Request.InputStream.CopyToAsync(call.Response.OutputStream, TestContext.Current.CancellationToken);
        call.Response.Close();

        (call.Request.HttpMethod, call.Request.RawUrl, call.Request.ContentType).ShouldBe(("POST", "/runs?wait=10", "application/json"));
        JsonElement.DeepEquals(JsonElement.Parse(await printed), JsonElement.Parse(Body)).ShouldBeTrue();
    }

    private static async Task<string[]> ValuesAsync(string command)
    {
        var root = CoordinationCommand.Build(new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null));
        var parsed = root.Parse(SchedulesCommand.JoinMacros(await WordsAsync(command)));
        parsed.UnmatchedTokens.ShouldBeEmpty(command);
        return [.. parsed.Tokens.Where(token => token.Type == TokenType.Argument).Select(token => token.Value)];
    }

    private static async Task<string[]> WordsAsync(string command)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Needs a POSIX shell.");
        var script = "coordination() { printf '%s\\0' \"$@\"; }\n" + Harmless.Of(command);
        var outputs = new HashSet<string>(StringComparer.Ordinal);
        foreach (var shell in Shells)
            outputs.Add(await RunAsync([shell, "-c", script]));
        return outputs.ShouldHaveSingleItem(command).Split('\0')[..^1];
    }

    private static async Task<string> RunAsync(string[] command)
    {
        using var process = Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
                StandardOutputEncoding = Encoding.UTF8,
            }
        )!;
        var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        process.ExitCode.ShouldBe(0, command[^1]);
        return output;
    }
}
