using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Host.Development;
using Coordination.Host.Schedules;
using Coordination.Persistence;
using Coordination.TestHost;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Systems;

/// <summary>What differs on Windows and macOS, as far as Linux can show it. The suite <c>windows</c> has the rest.</summary>
[Trait("tier", "wide")]
public sealed class On_every_system : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("systems-");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Database => PathOf("runs.db");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task Both_streams_are_UTF8_whatever_the_locale_says()
    {
        await UseHostAsync(_ => Task.CompletedTask);
        (await TypeAsync("stop", "tool", "płatność")).ExitCode.ShouldBe(ExitCode.Ok);

        var saved = await RunInLatin1Async("restore", "save", "--database", Database);
        var refused = await RunInLatin1Async("“Müller”");

        saved.Out.ShouldStartWith("{\n");
        saved.Out.ShouldContain("płatność", Case.Sensitive);
        refused.Error.ShouldContain("“Müller”", Case.Sensitive);
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-8")]
    public async Task A_file_that_PowerShell_has_written_is_read(string encoding)
    {
        await UseHostAsync(_ => Task.CompletedTask);
        File.Copy(Database, PathOf("backup.db"));
        await TypeAsync("stop", "tool", "płatność");
        var saved = await TypeAsync("restore", "save");
        await File.WriteAllTextAsync(PathOf("later.json"), saved.Out.ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding), Cancel);
        await File.WriteAllTextAsync(PathOf("words"), $"begin\r\n{PathOf("later.json")}\r\n", Encoding.GetEncoding(encoding), Cancel);
        File.Move(PathOf("backup.db"), Database, overwrite: true);

        var begun = await TypeAsync("restore", $"@{PathOf("words")}");

        begun.ExitCode.ShouldBe(ExitCode.Ok, begun.All);
        (await TypeAsync("stops")).Out.ShouldContain("płatność", Case.Sensitive);
    }

    [Fact]
    public async Task A_disposed_host_has_closed_its_database_and_the_next_one_starts_anew()
    {
        await UseHostAsync(SuspendAsync, context => Task.CompletedTask);

        // SQLite removes its journal with the last connection.
        folder.GetFiles("runs.db-*").ShouldBeEmpty();
        File.Delete(Database);
        await UseHostAsync(SuspendAsync, context => Task.CompletedTask);
    }

    [Fact]
    public Task SQLite_is_told_to_flush_the_cache_of_the_drive() =>
        UseHostAsync(async services =>
        {
            var units = services.GetRequiredService<IUnitOfWorkFactory>();
            await units.ExecuteAsync(new Statement("CREATE TABLE of_writer AS SELECT fullfsync FROM pragma_fullfsync"), Cancel);

            var flags = await units.QueryAsync(
                new Statement("SELECT fullfsync FROM of_writer UNION ALL SELECT fullfsync FROM pragma_fullfsync"),
                row => row.GetInt64(0),
                Cancel
            );

            flags.ShouldBe([1L, 1L]);
        });

    [Theory]
    [InlineData("\n", "\r\n", "")]
    [InlineData("\r\n", "\n", "")]
    [InlineData("\n", "\r\n", "a\r\nmail")]
    [InlineData("\r\n", "\n", "a\nmail")]
    public async Task A_prompt_keeps_its_answer_in_a_build_with_other_line_ends(string before, string after, string data)
    {
        using var model = new CountingModel();

        var outcome = await RedeployAsync(Build(before), Build(after));

        (outcome, model.Calls).ShouldBe((StepOutcome.Resumes, 2));

        Func<AgentContext, Task> Build(string end) =>
            async context =>
            {
                ChatMessage[] prompt =
                [
                    new(ChatRole.System, $"Be brief.{end}Be kind."),
                    new(ChatRole.User, data is "" ? $"a{end}b" : data),
                ];
                await context.Model(model).GetResponseAsync(prompt, cancellationToken: Cancel);
                await context.Model(model).GetResponseAsync(prompt, cancellationToken: Cancel);
            };
    }

    [Theory]
    [InlineData("Pay?\nSure?", "Pay?\r\nSure?")]
    [InlineData("Pay?\r\nSure?", "Pay?\nSure?")]
    public async Task A_question_keeps_its_answer_in_a_build_with_other_line_ends(string before, string after)
    {
        var outcome = await RedeployAsync(
            context => context.AskPersonAsync("pay", new PersonQuestion<bool>(before), Cancel),
            context => context.AskPersonAsync("pay", new PersonQuestion<bool>(after), Cancel),
            finishes: false
        );

        outcome.ShouldBe(StepOutcome.Resumes);
    }

    [Fact]
    public void A_difference_in_line_ends_is_named() =>
        Divergence.Between("mail", "the text differs", "a\nb", "a\r\nb").Summary.ShouldContain("differ only in their line ends");

    [Fact]
    public async Task A_prompt_with_a_further_line_is_asked_again()
    {
        using var model = new CountingModel();

        var outcome = await RedeployAsync(
            context => context.Model(model).GetResponseAsync("a\nb", cancellationToken: Cancel),
            context => context.Model(model).GetResponseAsync("a\r\n\r\nb", cancellationToken: Cancel),
            finishes: false
        );

        outcome.ShouldBe(StepOutcome.AsksModelAgain);
    }

    [Theory]
    [InlineData("{\n  \"dimensions\": 2\n}")]
    [InlineData("{\r\n  \"dimensions\": 2\r\n}")]
    public async Task Embeddings_that_a_release_has_recorded_on_either_system_are_replayed(string recordedOptions)
    {
        using var model = new CountingModel();
        var released = new ChatOptions { MaxOutputTokens = 0, Instructions = recordedOptions };

        var outcome = await RedeployAsync(
            context => context.Model(new EmbeddingCall(model, null, null)).GetResponseAsync("cup", released, Cancel),
            context => context.EmbeddingModel(model).GenerateAsync(["cup"], new() { Dimensions = 2 }, Cancel)
        );

        (outcome, model.Calls).ShouldBe((StepOutcome.Resumes, 1));
    }

    [Fact]
    public void JSON_for_PowerShell_has_only_ASCII_and_the_same_value()
    {
        const string Text = "“płatność” → 😀";
        var terminal = new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null) { EscapesJson = true };

        var json = terminal.Spell($"\"{Text}\"");

        Ascii.IsValid(json).ShouldBeTrue(json);
        JsonSerializer.Deserialize<string>(json).ShouldBe(Text);
    }

    [Theory]
    [InlineData("Europe/Berlin")]
    [InlineData("America/New_York")]
    [InlineData("Australia/Lord_Howe")]
    [InlineData("Asia/Kolkata")]
    [InlineData("Africa/Casablanca")]
    public void The_bundled_zones_have_the_offsets_of_the_system(string name)
    {
        var (bundled, system) = (BundledZones.Find(name)!, TimeZoneInfo.FindSystemTimeZoneById(name));
        var hours = Enumerable.Range(0, 2 * 365 * 24).Select(hour => new DateTime(2024, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddHours(hour));

        bundled.Id.ShouldBe(name);
        hours.Where(hour => bundled.OffsetAt(hour) != system.GetUtcOffset(hour)).ShouldBeEmpty();
        BundledZones.Find("W. Europe Standard Time").ShouldBeNull();
    }

    [Fact]
    public async Task The_watch_omits_dot_names_and_virtual_environments()
    {
        folder.CreateSubdirectory("env");
        await File.WriteAllTextAsync(PathOf("env/pyvenv.cfg"), "", Cancel);
        using var watcher = new SourceWatcher(folder.FullName, []);
        var edit = watcher.NextEdit();

        folder.CreateSubdirectory(".cache");
        foreach (var name in (string[])[".cache/generated.py", ".draft.py", "env/activate_this.py"])
            await File.WriteAllTextAsync(PathOf(name), "", Cancel);

        // The watch reports an edit after two polls, which take 0.6 seconds.
        edit.WaitHandle.WaitOne(TimeSpan.FromSeconds(2)).ShouldBeFalse();
        await File.WriteAllTextAsync(PathOf("agent.py"), "", Cancel);
        edit.WaitHandle.WaitOne(MaxWait).ShouldBeTrue();
    }

    private static async Task<Guid> SuspendAsync(IServiceProvider services)
    {
        var runs = services.GetRequiredService<RunClient>();
        var run = await runs.SubmitAsync(Plan.Named("test").Step("step", "agent", new Note("")), cancellationToken: Cancel);
        await Eventually.Until(async () => await runs.GetQuestionsAsync(run, Cancel) is [_], MaxWait, "the question", Cancel);
        return run;
    }

    private static async Task<Typed> RunInLatin1Async(params string[] words)
    {
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "coordination.dll"), .. words])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["LC_ALL"] = "de_DE.ISO-8859-1" },
        };
        using var process = Process.Start(start)!;
        var texts = await Task.WhenAll(ReadAsync(process.StandardOutput), ReadAsync(process.StandardError));
        await process.WaitForExitAsync(Cancel);
        return new Typed(process.ExitCode, texts[0], texts[1]);

        // A reader would hide a byte order mark.
        static async Task<string> ReadAsync(StreamReader reader)
        {
            using var bytes = new MemoryStream();
            await reader.BaseStream.CopyToAsync(bytes, Cancel);
            return Encoding.UTF8.GetString(bytes.ToArray());
        }
    }

    private string PathOf(string name) => Path.Combine(folder.FullName, name);

    private Task<Typed> TypeAsync(params string[] words) => Typed.RunAsync([.. words, "--database", Database]);

    /// <summary>Suspends a step in one build, returns what the deployment check predicts for another, and finishes the step in that one.</summary>
    private async Task<StepOutcome> RedeployAsync(Func<AgentContext, Task> before, Func<AgentContext, Task> after, bool finishes = true)
    {
        var run = Guid.Empty;
        await UseHostAsync(async services => run = await SuspendAsync(services), before);
        var export = await TypeAsync("runs", "export", "--unfinished", "--to", PathOf("export"));
        export.ExitCode.ShouldBe(ExitCode.Ok, export.All);
        var report = await DeploymentCheck.RunAsync(PathOf("export"), services => AddAgent(services, after), Cancel);
        if (finishes)
            await UseHostAsync(FinishAsync, after);
        return report.Steps.Single().Outcome;

        async Task FinishAsync(IServiceProvider services)
        {
            var runs = services.GetRequiredService<RunClient>();
            await runs.AnswerAsync(run, "step", "ok", true, "ana", cancellationToken: Cancel);
            (await runs.WaitAsync(run, TimeSpan.FromSeconds(20), Cancel)).Status.ShouldBe("completed");
        }
    }

    private async Task UseHostAsync(Func<IServiceProvider, Task> use, Func<AgentContext, Task>? work = null)
    {
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(coordination => coordination.UseInMemory().UseSqlite(Database).AddRuns());
        if (work is not null)
            AddAgent(builder.Services, work);
        using var host = builder.Build();
        await host.StartAsync(Cancel);
        await use(host.Services);
        await host.StopAsync(Cancel);
    }

    private static void AddAgent(IServiceCollection services, Func<AgentContext, Task> work) =>
        services.AddSingleton(work).AddAgent<Agent>("agent");

    public sealed record Note(string Text);

    private sealed class Agent(Func<AgentContext, Task> work) : IAgent<Note, Note>
    {
        public async Task<Note> ExecuteAsync(Note input, AgentContext context, CancellationToken cancellationToken)
        {
            await work(context);
            await context.AskPersonAsync("ok", new PersonQuestion<bool>("Go on?"), cancellationToken);
            return input;
        }
    }

    private sealed class CountingModel : IChatClient, IEmbeddingGenerator<string, Embedding<float>>
    {
        private static readonly float[] Vector = [1, 2];

        public int Calls { get; private set; }

        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, $"Answer {++Calls}")));

        public Task<GeneratedEmbeddings<Embedding<float>>> GenerateAsync(
            IEnumerable<string> values,
            EmbeddingGenerationOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            Calls++;
            return Task.FromResult(new GeneratedEmbeddings<Embedding<float>>(values.Select(_ => new Embedding<float>(Vector))));
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
