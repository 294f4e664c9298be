using System.Text.Json;
using Coordination.Contracts;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Sagas.Erasure;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests;

/// <summary>A person at the command line, and a process that hosts runs and an agent whose mails may end without an answer.</summary>
[Trait("needs", "servers"), Trait("req", "WAL-05"), Trait("tier", "wide")]
public sealed class When_effects_are_decided(When_effects_are_decided.Post post) : IClassFixture<When_effects_are_decided.Post>
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Trait("req", "IDM-01")]
    public async Task They_are_listed_with_their_class_and_what_became_of_them()
    {
        var (run, key) = await DoubtAsync();

        var typed = await AskAsync($"effects list --run {run} --status indoubt");

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.Error);
        foreach (var word in new[] { $"{run}", "letter", "mail@1", "to=\"eve\"", "irreversible", "indoubt", key })
            typed.Out.ShouldContain(word);
        typed.Out.ShouldContain("""{"to":"eve"}""");
        var effect = (await AskAsync($"effects list --run {run} --status indoubt --json")).Json[0];
        effect.GetProperty("summary").GetString().ShouldBe("in doubt");
        effect.GetProperty("calls").GetInt32().ShouldBe(1);
        effect.GetProperty("compensating").GetBoolean().ShouldBeFalse();
        (await AskAsync($"effects list --run {run} --json")).Json.GetArrayLength().ShouldBe(2);
        (await AskAsync($"effects list --run {run} --limit 1")).Error.ShouldContain("The first 1 are shown");
        (await AskAsync($"effects list --run {Guid.NewGuid()}")).Out.ShouldStartWith("No effect.");
        (await AskAsync($"effects list --run {Guid.NewGuid()} --json")).Json.GetArrayLength().ShouldBe(0);
        (await AskAsync($"runs show {run}")).Out.ShouldContain("IN_DOUBT");
    }

    [Fact]
    public async Task One_that_happened_is_not_made_again_and_its_result_is_taken_over()
    {
        var (run, key) = await DoubtAsync();

        var typed = await AskAsync($"effects resolve {run} {key[..8].ToLowerInvariant()} happened --result {{\"number\":17}} --note seen");

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.Error);
        typed.Out.ShouldContain("mail@1 (to=\"eve\"): happened. Step letter continues.");
        var ended = await EndAsync(run);
        ended.Status.ShouldBe("completed", ended.Reason);
        ended.Outputs["letter"].GetProperty("number").GetInt32().ShouldBe(17);
        post.Mails(run).ShouldBe(1);
        (await AskAsync($"effects list --run {run} --status succeeded --json")).Json.GetArrayLength().ShouldBe(2);
        (await AskAsync($"journal show {run}")).Out.ShouldContain($"{Environment.UserName} said: happened: seen");
        (await AskAsync($"journal verify {run}")).Out.ShouldStartWith("8 records verified, intact.");
    }

    [Fact]
    public async Task One_that_did_not_happen_is_made()
    {
        var (run, key) = await DoubtAsync();

        var typed = await AskAsync($"effects resolve {run} {key} did-not-happen --json");

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.Error);
        typed.Json.GetProperty("verdict").GetString().ShouldBe("did-not-happen");
        (await EndAsync(run)).Outputs["letter"].GetProperty("number").GetInt32().ShouldBe(2);
        post.Mails(run).ShouldBe(2);
    }

    [Fact, Trait("req", "WAL-10")]
    public async Task A_step_that_is_given_up_lets_the_run_be_undone()
    {
        var (run, key) = await DoubtAsync();

        (await AskAsync($"effects resolve {run} {key} compensate")).ExitCode.ShouldBe(ExitCode.Ok);

        var ended = await EndAsync(run);
        ended.Status.ShouldBe("failed");
        ended.Compensated.ShouldBe(["draft"]);
        post.Mails(run).ShouldBe(1);
        var undone = (await AskAsync($"effects list --run {run} --json")).Json.EnumerateArray();
        undone.Count(effect => effect.GetProperty("compensating").GetBoolean()).ShouldBe(1);
    }

    [Fact]
    public async Task What_cannot_be_decided_is_refused_with_the_reason()
    {
        var (run, key) = await DoubtAsync(drafts: 40);
        var effects = (await AskAsync($"effects list --run {run} --json")).Json.EnumerateArray().ToList();
        var keys = effects.Select(effect => effect.GetProperty("key").GetString()!).ToList();
        var done = keys.First(other => other != key);
        var shared = keys.GroupBy(other => other[..1]).First(same => same.Count() > 1).Key;

        await RefusedAsync($"{Guid.NewGuid()} {key} happened", ExitCode.NotFound, "There is no run");
        await RefusedAsync($"{run} 0000 happened", ExitCode.NotFound, $"Run {run} has no effect 0000.");
        await RefusedAsync($"{run} {shared} happened", ExitCode.Usage, $"effect keys begin with {shared}. Give a longer prefix.");
        await RefusedAsync($"{run} {done} happened", ExitCode.Failed, "is succeeded, not in doubt.");
        await post.TamperAsync($"UPDATE coordination.effect SET status = 'unknown' WHERE effect_key = '{done}'");
        await RefusedAsync($"{run} {done} happened", ExitCode.Failed, "Its worker may still call it, and asks when it has stopped.");
        post.Mails(run).ShouldBe(1);
    }

    [Fact]
    public async Task The_client_rejects_an_answer_without_a_verdict_and_the_question_stays_open()
    {
        var (run, key) = await DoubtAsync();
        var question = $"effect:{key}:1";

        foreach (var wrong in new object[] { false, "happened", new { verdict = "maybe" }, new { result = new Receipt(17) } })
        {
            var refusal = await Should.ThrowAsync<ArgumentException>(post.Runs.AnswerAsync(run, "letter", question, wrong, "ann", Cancel));
            refusal.Message.ShouldContain("""{"verdict":"happened"}""");
            refusal.Message.ShouldContain($"coordination effects resolve {run} {key} VERDICT");
        }

        (await post.Runs.WaitForQuestionAsync(run, TimeSpan.FromSeconds(60), Cancel)).ShouldNotBeNull().QuestionId.ShouldBe(question);
        // The worker ignores these members, although they violate the question's schema.
        var usable = new
        {
            verdict = "did-not-happen",
            result = "none",
            by = 7,
            ticket = "T-1",
        };
        await post.Runs.AnswerAsync(run, "letter", question, usable, "ann", Cancel);
        (await EndAsync(run)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task The_command_for_other_questions_names_the_one_for_effects()
    {
        var (run, key) = await DoubtAsync();

        var typed = await AskAsync($"runs answer {run} letter effect:{key}:1 false");

        typed.ExitCode.ShouldBe(ExitCode.Failed, typed.All);
        typed.Error.ShouldContain($"coordination effects resolve {run} {key} VERDICT");
        (await post.Runs.GetQuestionsAsync(run, Cancel)).ShouldHaveSingleItem();
    }

    [Fact, Trait("req", "IDM-11")]
    public async Task One_whose_run_is_over_is_asked_about_still_and_the_answer_settles_the_record()
    {
        var (run, key) = await DoubtAsync();
        await AskAsync($"runs cancel {run}");
        (await EndAsync(run)).Status.ShouldBe("cancelled");

        (await AskAsync($"effects list --run {run} --status indoubt --json")).Json.GetArrayLength().ShouldBe(1);
        var said = await AskAsync($"effects resolve {run} {key} did-not-happen --note none");

        said.ExitCode.ShouldBe(ExitCode.Ok, said.Error);
        said.All.ShouldContain($"coordination runs undo {run}");
        (await AskAsync($"effects list --run {run} --status notdone --json")).Json.GetArrayLength().ShouldBe(1);
        (await AskAsync($"journal verify {run}")).ExitCode.ShouldBe(ExitCode.Ok);
        await RefusedAsync($"{run} {key} happened", ExitCode.Failed, "is notdone");
    }

    [Theory]
    [InlineData("happened", "succeeded", ExitCode.Failed, "Deploy undos for them")]
    [InlineData("did-not-happen", "notdone", ExitCode.Ok, "has nothing to undo")]
    public async Task One_that_was_given_up_is_resolved_after_its_run_and_an_undo_is_refused_only_if_it_stands(
        string verdict,
        string status,
        int exitCode,
        string answer
    )
    {
        var (run, key) = await DoubtAsync();
        await AskAsync($"effects resolve {run} {key} compensate");
        await EndAsync(run);
        await RefusedAsync($"{run} {key} compensate", ExitCode.Failed, "can be resolved as happened or did-not-happen");

        (await AskAsync($"effects resolve {run} {key} {verdict}")).ExitCode.ShouldBe(ExitCode.Ok);

        (await AskAsync($"effects list --run {run} --status {status}")).Out.ShouldContain(key);
        var undo = await AskAsync($"runs undo {run}");
        undo.ExitCode.ShouldBe(exitCode, undo.All);
        undo.All.ShouldContain(answer);
        if (exitCode == ExitCode.Ok)
            (await AskAsync($"runs undo {run} --json")).Json.GetProperty("undoing").GetBoolean().ShouldBeFalse();
    }

    [Fact]
    public async Task What_stands_is_shown_and_an_undo_that_a_later_build_adds_reaches_a_child_run()
    {
        var (old, next) = (new Build("pay"), new Build("pay", "book"));
        Guid run;
        await using (await post.DeployAsync(old.AddTo))
        {
            await Eventually.Until(async () => (await post.Runs.GetAgentTypesAsync(Cancel)).Count == 4, MaxWait, "the agents", Cancel);
            run = await post.Runs.SubmitAsync(Plan.Named("trip").Step("buy", "buyer", new Letter("eve", 0)), cancellationToken: Cancel);
            await EndAsync(run);

            var shown = (await AskAsync($"runs show {run}")).Out;
            shown.ShouldContain("completed, partly undone");
            shown.ShouldMatch(@"effect +book@1 in step shop of child run \S+ was not compensated");
            shown.ShouldContain("still stands shop: shared record seats (written, in child run ");
            shown.ShouldMatch(@"still stands child run \S+, which still runs");
            shown.ShouldNotContain("pay@1 in step");
            (await AskAsync($"runs show {run} --json")).Json.GetProperty("otherStandingActs").GetArrayLength().ShouldBe(2);
            (await AskAsync($"runs undo {run}")).Error.ShouldContain("Deploy undos for them");
        }

        await using var deployed = await post.DeployAsync(next.AddTo);
        await Eventually.Until(async () => (await AskAsync($"runs undo {run}")).ExitCode == ExitCode.Ok, MaxWait, "the new undo", Cancel);

        await next.IsUndoing.Task.WaitAsync(MaxWait, Cancel);
        var repeat = await AskAsync($"runs undo {run}");
        next.MayReturn.SetResult();
        repeat.ExitCode.ShouldBe(ExitCode.Ok, repeat.All);
        repeat.Out.ShouldContain("is already being compensated");
        await Eventually.Until(async () => await post.Runs.GetAsync(run, Cancel) is { StandingActs.Count: 2 }, MaxWait, "the undo", Cancel);
        old.Undone.Concat(next.Undone).ShouldBe(["pay", "book"]);
    }

    [Theory, Trait("req", "WAL-02")]
    [InlineData("happened")]
    [InlineData("did-not-happen")]
    [InlineData("compensate")]
    public async Task A_program_s_second_answer_changes_nothing_when_it_comes_after_the_run_s_end(string verdict)
    {
        var (run, key) = await DoubtAsync();
        await AnswerAsync(run, key, "happened");
        (await EndAsync(run)).Status.ShouldBe("completed");
        var journal = (await AskAsync($"journal show {run}")).Out;

        await AnswerAsync(run, key, verdict);

        (await AskAsync($"journal show {run}")).Out.ShouldBe(journal);
        (await AskAsync($"effects list --run {run} --status succeeded --json")).Json.GetArrayLength().ShouldBe(2);
    }

    [Fact, Trait("req", "WAL-02")]
    public async Task Of_answers_that_come_at_once_after_the_run_s_end_one_counts_and_none_fails()
    {
        var (run, key) = await DoubtAsync();
        await AskAsync($"runs cancel {run}");
        await EndAsync(run);

        await Task.WhenAll(Enumerable.Range(0, 8).Select(n => AnswerAsync(run, key, n % 2 == 0 ? "happened" : "did-not-happen")));

        (await AskAsync($"journal show {run} --json"))
            .Json.EnumerateArray()
            .Count(line => line.GetProperty("kind").ValueEquals("signal"))
            .ShouldBe(1);
        (await AskAsync($"journal verify {run}")).ExitCode.ShouldBe(ExitCode.Ok);
    }

    [Fact, Trait("req", "WAL-02")]
    public async Task An_answer_about_an_earlier_call_does_not_settle_a_later_one()
    {
        var (run, key) = await DoubtAsync();
        await AskAsync($"runs cancel {run}");
        await EndAsync(run);

        await AnswerAsync(run, key, "did-not-happen", call: 0);
        await AnswerAsync(run, key, "happened");

        await Eventually.Until(
            async () => await post.SettlementAsync(run) is not null,
            TimeSpan.FromSeconds(60),
            "the run to hear of it",
            Cancel
        );
        (await post.SettlementAsync(run))!.ShouldContain($"{key}:1");
        (await AskAsync($"effects list --run {run} --status succeeded")).Out.ShouldContain(key);
    }

    [Fact, Trait("req", "WAL-02")]
    public async Task An_answer_about_no_effect_is_refused_after_the_run_s_end_and_leaves_the_doubt_to_the_right_one()
    {
        var (run, key) = await DoubtAsync();
        await AskAsync($"runs cancel {run}");
        await EndAsync(run);

        var refusal = await Should.ThrowAsync<ArgumentException>(() => AnswerAsync(run, "MISTYPED", "happened"));
        await AnswerAsync(run, key, "happened");

        refusal.Message.ShouldContain($"effect:{key}:1");
        await Eventually.Until(
            async () => await post.SettlementAsync(run) is not null,
            TimeSpan.FromSeconds(60),
            "the run to hear of it",
            Cancel
        );
        (await post.SettlementAsync(run))!.ShouldContain($"{key}:1");
    }

    [Theory]
    [InlineData("questionId", null, "yes")]
    [InlineData("answer", "approve", null)]
    public async Task An_answer_that_lacks_a_part_is_refused_with_its_name(string lacking, string? question, string? answer)
    {
        var refusal = await Should.ThrowAsync<ArgumentNullException>(() =>
            post.Runs.AnswerAsync(Guid.NewGuid(), "letter", question!, answer!, "ann", Cancel)
        );

        refusal.ParamName.ShouldBe(lacking);
    }

    [Fact, Trait("req", "WAL-03")]
    public async Task A_journal_that_was_changed_is_not_whole()
    {
        var (run, _) = await DoubtAsync();
        var whole = await AskAsync($"journal verify {run} --json");
        whole.ExitCode.ShouldBe(ExitCode.Ok, whole.Error);
        whole.Json.GetProperty("whole").GetBoolean().ShouldBeTrue();
        whole.Json.GetProperty("records").GetInt64().ShouldBe(7);
        var lines = (await AskAsync($"journal show {run} --json")).Json;
        lines
            .EnumerateArray()
            .Select(line =>
                $"{line.GetProperty("seq")} {line.GetProperty("kind")} {(line.TryGetProperty("status", out var status) ? status : "")}".TrimEnd()
            )
            .ShouldBe([
                "1 decision",
                "2 intent",
                "3 outcome succeeded",
                "4 decision",
                "5 intent",
                "6 outcome unknown",
                "7 outcome indoubt",
            ]);

        await post.TamperAsync($"UPDATE coordination.effect_journal SET detail = 'all is well' WHERE run_id = '{run}' AND seq = 4");

        var changed = await AskAsync($"journal verify {run}");
        changed.ExitCode.ShouldBe(ExitCode.Failed);
        changed.Error.ShouldContain($"The journal of run {run} failed verification: record 4 or an earlier record was changed.");
        await post.TamperAsync($"DELETE FROM coordination.effect_journal WHERE run_id = '{run}' AND seq = 2");
        (await AskAsync($"journal verify {run}")).Error.ShouldContain("record 2 is missing");
    }

    [Fact, Trait("req", "WAL-03")]
    public async Task A_journal_that_was_emptied_is_not_whole_and_a_run_that_never_was_has_none()
    {
        var (run, _) = await DoubtAsync();
        await post.TamperAsync($"DELETE FROM coordination.effect_journal WHERE run_id = '{run}'");

        (await AskAsync($"journal verify {run}")).ExitCode.ShouldBe(ExitCode.Failed);
        (await AskAsync($"journal show {run}")).Out.ShouldStartWith("No record.");
        foreach (var command in new[] { "show", "verify" })
        {
            var nothing = await AskAsync($"journal {command} {Guid.NewGuid()}");
            nothing.ExitCode.ShouldBe(ExitCode.NotFound);
            nothing.Error.ShouldContain("There is no run");
        }
    }

    [Theory, InlineData(false), InlineData(true), Trait("req", "WAL-03")]
    public async Task Commands_say_that_a_run_was_erased_and_whether_its_journal_was_intact(bool isTampered)
    {
        var run = await post.Runs.SubmitAsync(
            Plan.Named("drafts").Step("draft", "writer", new Letter("eve", 1)),
            cancellationToken: Cancel
        );
        await EndAsync(run);
        if (isTampered)
            await post.TamperAsync($"UPDATE coordination.effect_journal SET detail = 'all is well' WHERE run_id = '{run}' AND seq = 2");

        await new Eraser(post.Units).EraseAsync(run, Cancel);

        var verified = await AskAsync($"journal verify {run}");
        verified.ExitCode.ShouldBe(isTampered ? ExitCode.Failed : ExitCode.Ok, verified.All);
        verified.All.ShouldContain(isTampered ? "failed verification before it was erased on" : "intact. Its content was erased on");
        (await AskAsync($"runs show {run} --transcript")).Out.ShouldContain("texts were removed");
        (await AskAsync($"runs watch {run}")).Out.ShouldContain("texts were removed");
        (await AskAsync($"runs watch {run} --json")).Json.GetProperty("run").GetProperty("erasedAt").GetString().ShouldNotBeNull();
        (await AskAsync($"runs export {run}")).Error.ShouldContain("so it cannot be exported");
    }

    private Task<Typed> AskAsync(string command) =>
        Typed.RunAsync([], [.. command.Split(' '), "--database", post.Database], cancellationToken: Cancel);

    private Task AnswerAsync(Guid run, string key, string verdict, int call = 1) =>
        post.Runs.AnswerAsync(run, "letter", $"effect:{key}:{call}", new { verdict, result = new Receipt(17) }, "ann", Cancel);

    private async Task RefusedAsync(string resolve, int code, string because)
    {
        var typed = await AskAsync($"effects resolve {resolve}");
        typed.ExitCode.ShouldBe(code, typed.All);
        typed.Error.ShouldContain(because);
    }

    /// <summary>A run with a draft that is done and a letter nobody knows to have been sent.</summary>
    private async Task<(Guid Run, string Key)> DoubtAsync(int drafts = 1)
    {
        var run = await post.Runs.SubmitAsync(
            Plan.Named("letters")
                .Step("draft", "writer", new Letter("eve", drafts), compensateWith: "writer")
                .Step("letter", "mailer", new Letter("eve", 0), after: ["draft"])
        );
        JsonElement effects = default;
        await Eventually.Until(
            async () =>
                (await post.Runs.GetAsync(run, Cancel))?.Status == "running"
                && (effects = (await AskAsync($"effects list --run {run} --status indoubt --json")).Json).GetArrayLength() == 1
                && (await AskAsync($"runs show {run} --json")).Out.Contains("\"effect:", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60),
            "the question",
            Cancel
        );
        return (run, effects[0].GetProperty("key").GetString()!);
    }

    private Task<RunInfo> EndAsync(Guid run) => post.Runs.WaitAsync(run, TimeSpan.FromSeconds(60), Cancel);

    public sealed record Letter(string To, int Drafts);

    public sealed record Receipt(int Number);

    /// <summary>Writes drafts, and throws them away when the run is undone.</summary>
    private sealed class Writer : ICompensatingAgent<Letter, Receipt>
    {
        private static readonly EffectTool Draft = new("draft", EffectClass.Idempotent) { Scope = ["number"] };

        public async Task<Receipt> ExecuteAsync(Letter input, AgentContext context, CancellationToken cancellationToken)
        {
            for (var number = 1; number <= input.Drafts; number++)
                await context.Effect(Draft, new { number }, (_, _) => Task.CompletedTask);
            return new Receipt(input.Drafts);
        }

        public Task CompensateAsync(Letter input, Receipt output, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect("discard", EffectClass.Idempotent, null, (_, _) => Task.CompletedTask);
    }

    /// <summary>The first mail of every run leaves without an answer.</summary>
    private sealed class Mailer(Post post) : IAgent<Letter, Receipt>
    {
        private static readonly EffectTool Mail = new("mail") { Scope = ["to"] };

        public Task<Receipt> ExecuteAsync(Letter input, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect(
                Mail,
                new { to = input.To },
                (_, _) =>
                    post.Send(context.RunId) is var number and > 1
                        ? Task.FromResult(new Receipt(number))
                        : throw new IOException("The connection broke.")
            );
    }

    /// <summary>A deployment whose shop has the undos of these effects. That of a booking waits for the test.</summary>
    private sealed class Build(params string[] undos)
    {
        public List<string> Undone { get; } = [];
        public TaskCompletionSource IsUndoing { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
        public TaskCompletionSource MayReturn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void AddTo(IServiceCollection services) => services.AddSingleton(this).AddAgent<Buyer>("buyer").AddAgent<Shop>("shop");

        public void Declare(UndoList undo) =>
            Array.ForEach(undos, tool => undo.Add(tool, EffectClass.Keyed, (effect, _, _) => UndoAsync(effect.Tool)));

        private Task UndoAsync(string tool)
        {
            Undone.Add(tool);
            return tool == "book" && IsUndoing.TrySetResult() ? MayReturn.Task : Task.CompletedTask;
        }
    }

    /// <summary>Fails after one child run has completed, and while another one waits for a person.</summary>
    private sealed class Buyer(RunClient runs) : IAgent<Letter, Receipt>
    {
        public async Task<Receipt> ExecuteAsync(Letter input, AgentContext context, CancellationToken cancellationToken)
        {
            var shop = new AgentContract<Letter, Receipt>("shop");
            await context.CallAsync("shop", shop, input, plan => plan.Compensate().Records("seats"), cancellationToken);
            await runs.SubmitAsync(shop, input with { To = "nobody" }, cancellationToken: cancellationToken);
            throw new PermanentFailure("The card was declined.");
        }
    }

    private sealed class Shop(Build build) : IAgent<Letter, Receipt>, IUndoingAgent
    {
        public void Undo(UndoList undo) => build.Declare(undo);

        public async Task<Receipt> ExecuteAsync(Letter input, AgentContext context, CancellationToken cancellationToken)
        {
            if (input.To == "nobody")
                return await context.AskPersonAsync<Receipt>("receipt", new("Which receipt?"), cancellationToken);
            await context.Effect("pay", EffectClass.Keyed, input, (_, _) => Task.CompletedTask);
            await context.Effect("book", EffectClass.Keyed, input, (_, _) => Task.CompletedTask);
            context.Record<int?>("seats").Set(1);
            return new Receipt(1);
        }
    }

    /// <summary>Where mails go, and the process that sends them.</summary>
    public sealed class Post : IAsyncLifetime
    {
        private readonly System.Collections.Concurrent.ConcurrentDictionary<Guid, int> mails = new();
        private IHost? host;
        private Uri? broker;

        public IUnitOfWorkFactory Units => host!.Services.GetRequiredService<IUnitOfWorkFactory>();

        public string Database { get; private set; } = "";

        public RunClient Runs => host!.Services.GetRequiredService<RunClient>();

        public int Mails(Guid run) => mails.GetValueOrDefault(run);

        public int Send(Guid run) => mails.AddOrUpdate(run, 1, (_, count) => count + 1);

        /// <summary>What the run's history says of the answer that settled its doubt.</summary>
        public async Task<string?> SettlementAsync(Guid run)
        {
            await using var source = Npgsql.NpgsqlDataSource.Create(Database);
            await using var command = source.CreateCommand(
                $"SELECT detail FROM coordination.coord_v1_history WHERE run_id = '{run}' AND event = 'doubt-settled'"
            );
            return (string?)await command.ExecuteScalarAsync(Cancel);
        }

        /// <summary>What only the owner of the tables can do.</summary>
        public async Task TamperAsync(string statement)
        {
            await using var source = Npgsql.NpgsqlDataSource.Create(Database);
            await using var command = source.CreateCommand(
                $"ALTER TABLE coordination.effect_journal DISABLE TRIGGER USER; {statement}; ALTER TABLE coordination.effect_journal ENABLE TRIGGER USER"
            );
            await command.ExecuteNonQueryAsync(Cancel);
        }

        /// <summary>Starts a process with further agents.</summary>
        public async Task<IAsyncDisposable> DeployAsync(Action<IServiceCollection> addAgents)
        {
            var builder = Generic.CreateEmptyApplicationBuilder(null);
            builder.Services.AddCoordination(c => c.UseRabbitMq($"{broker}").UsePostgres(Database));
            addAgents(builder.Services.AddRunClient());
            var worker = builder.Build();
            await worker.StartAsync(Cancel);
            return new Deployment(worker);
        }

        public async ValueTask InitializeAsync()
        {
            Database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
            broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
            (await Typed.RunAsync("migrate", "--database", Database)).ExitCode.ShouldBe(ExitCode.Ok);
            var builder = Generic.CreateEmptyApplicationBuilder(null);
            builder.Services.AddCoordination(c => c.UseRabbitMq(broker.ToString()).UsePostgres(Database).AddRuns());
            builder.Services.AddRunClient();
            builder.Services.AddSingleton(this);
            builder.Services.AddAgent<Writer>("writer");
            builder.Services.AddAgent<Mailer>("mailer");
            host = builder.Build();
            await host.StartAsync(Cancel);
            await Eventually.Until(
                async () => (await Runs.GetAgentTypesAsync(Cancel)).Count == 2,
                TimeSpan.FromSeconds(60),
                "both agent types to be announced",
                Cancel
            );
        }

        public async ValueTask DisposeAsync()
        {
            if (host is null)
                return;
            await host.StopAsync();
            host.Dispose();
        }
    }

    private sealed class Deployment(IHost worker) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await worker.StopAsync();
            worker.Dispose();
        }
    }
}
