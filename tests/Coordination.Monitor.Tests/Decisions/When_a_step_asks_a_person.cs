using System.Net;
using System.Text.Json;
using Coordination.Monitor.Tests.Acting;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Decisions;

/// <summary>A question from the agent to the client and the monitor, and its answer back.</summary>
public abstract class When_a_step_asks_a_person(When_a_step_asks_a_person.Installation installation)
{
    private const string Id = "approval:call_abc#2";
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;
    private MonitorHost Host => installation.Host;

    [Fact]
    public async Task The_client_refuses_an_answer_of_the_wrong_type_and_takes_the_right_one()
    {
        var run = await AskAsync(new Wish("Pay?"));

        var refused = await Should.ThrowAsync<ArgumentException>(Host.Runs.AnswerAsync(run, "ask", Id, "true", "ana", Cancel));

        refused.Message.ShouldContain("It must be true or false; you gave a string.");
        await Host.Runs.AnswerAsync(run, "ask", Id, true, "ana", Cancel);
        (await Host.Runs.WaitAsync(run, MaxWait, Cancel)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task The_host_refuses_a_message_with_an_answer_of_the_wrong_type_and_says_why()
    {
        var run = await AskAsync(new Wish("Pay?"));

        await using (var work = Host.Units.Create())
        {
            Host.Runs.Answer(work, run, "default", "ask", Id, "secret", "ana");
            await work.CommitAsync(Cancel);
        }

        IReadOnlyList<string> said = [];
        await UntilAsync(async () => (said = await ReadAsync("detail", "coord_v1_history", run, "event = 'answer-refused'")).Count > 0);
        said.ShouldHaveSingleItem().ShouldContain("It must be true or false");
        said[0].ShouldNotContain("secret");
        (await Host.Runs.GetQuestionsAsync(run, Cancel)).ShouldHaveSingleItem();
        await Host.Runs.AnswerAsync(run, "ask", Id, true, "ana", Cancel);
        (await Host.Runs.WaitAsync(run, MaxWait, Cancel)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task The_monitor_takes_a_second_answer_when_the_same_id_is_asked_again()
    {
        var run = await AskAsync(new Wish("Pay?", Insists: true));
        var first = (await DecisionAsync(run)).GetProperty("id").GetString();

        (await AnswerAsync(run, "true")).ShouldBe(HttpStatusCode.BadRequest);
        (await AnswerAsync(run, false)).ShouldBe(HttpStatusCode.OK);

        // The page hides the decisions that it has answered, by their id.
        await UntilAsync(async () => (await DecisionAsync(run)).GetProperty("id").GetString() != first);
        (await AnswerAsync(run, true)).ShouldBe(HttpStatusCode.OK);
        (await Host.Runs.WaitAsync(run, MaxWait, Cancel)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task The_inbox_shows_the_subject_and_both_the_inbox_and_notifications_tell_assignees_apart()
    {
        Guid[] runs = await Task.WhenAll(AskAsync(new Wish("Pay?", Assignee: "légal")), AskAsync(new Wish("Pay?", Assignee: "sales")));
        await Task.WhenAll(runs.Select(DecisionAsync));

        var row = (await Host.GetAsync("decisions?assignee=l%C3%A9gal")).GetProperty("rows").EnumerateArray().ShouldHaveSingleItem();
        Team[] teams = [new() { Name = "claims", Agents = ["asker"] }];
        var items = await Host.Get<OverviewReads>().RoutedAsync(["légal"], teams, Cancel);

        row.GetProperty("runId").GetGuid().ShouldBe(runs[0]);
        row.GetProperty("question").GetProperty("subject").GetString().ShouldBe("{\n  \"payee\": \"<b>Zoë</b>\"\n}");
        var item = items.Single(one => one.Assignee == "légal");
        (item.Team, item.Count, item.Title).ShouldBe(("claims", 1, "asker asks légal"));
    }

    [Fact]
    public async Task A_question_for_any_json_is_asked_and_answered()
    {
        var run = await AskAsync(new Wish("Anything?", TakesAnything: true));

        await Host.Runs.AnswerAsync(run, "ask", Id, 7, "ana", Cancel);

        (await Host.Runs.WaitAsync(run, MaxWait, Cancel)).Status.ShouldBe("completed");
    }

    [Theory]
    [InlineData("Post this?\n\n\tDear Ada,\r\nno.", 1)]
    [InlineData("A line.\n", 4_000)]
    [InlineData("😀", 16_000)]
    public async Task The_client_and_the_monitor_show_the_whole_text(string part, int times)
    {
        var text = string.Concat(Enumerable.Repeat(part, times));
        var run = await AskAsync(new Wish(text));

        (await Host.Runs.GetQuestionsAsync(run, Cancel)).ShouldHaveSingleItem().Question.ShouldBe(text);
        var page = await Host.GetAsync($"runs/{run}");
        page.GetProperty("steps")[0].GetProperty("question").GetProperty("text").GetString().ShouldBe(text);
        (await DecisionAsync(run)).GetProperty("question").GetProperty("text").GetString().ShouldBe(text);
    }

    [Fact]
    public async Task The_run_waits_for_a_person_although_an_earlier_step_still_works()
    {
        var plan = Plan.Named("two").Step("work", "coder", new Job { Do = "wait" }).Step("ask", "asker", new Wish("Pay?"));
        var run = await Host.Runs.SubmitAsync(plan, cancellationToken: Cancel);

        await UntilAsync(async () => (await Host.TextAsync("runs?q=waits:person")).Text.Contains($"{run}", StringComparison.Ordinal));
        await Host.Runs.CancelAsync(run, "ana", force: true, cancellationToken: Cancel);
    }

    [Fact]
    public async Task The_last_of_several_quick_progress_reports_is_shown_while_it_waits_and_when_it_is_done()
    {
        var run = await AskAsync(new Wish("Pay?", Reports: true));
        await UntilAsync(async () => await ReadAsync("note", "coord_v1_steps", run, "percent = 50") is ["drafted"]);

        await Host.Runs.AnswerAsync(run, "ask", Id, true, "ana", Cancel);

        await UntilAsync(async () => await ReadAsync("note", "coord_v1_steps", run, "percent = 100 AND status = 'done'") is ["paid"]);
    }

    private async Task<Guid> AskAsync(Wish wish)
    {
        var run = await Host.Runs.SubmitAsync(Plan.Named("asks").Step("ask", "asker", wish), cancellationToken: Cancel);
        await UntilAsync(async () => (await Host.Runs.GetQuestionsAsync(run, Cancel)).Count == 1);
        return run;
    }

    private async Task<JsonElement> DecisionAsync(Guid run)
    {
        JsonElement[] found = [];
        await UntilAsync(async () =>
        {
            var rows = (await Host.GetAsync("decisions")).GetProperty("rows").EnumerateArray();
            found = [.. rows.Where(row => row.GetProperty("runId").GetGuid() == run)];
            return found.Length == 1;
        });
        return found[0];
    }

    private async Task<HttpStatusCode> AnswerAsync(Guid run, object answer)
    {
        using var approver = new HttpClient { BaseAddress = Host.Http.BaseAddress };
        approver.DefaultRequestHeaders.Add(TestUsers.UserHeader, "bob");
        approver.DefaultRequestHeaders.Add(TestUsers.RolesHeader, "approver");
        var target = new
        {
            run,
            step = "ask",
            question = Id,
        };
        using var response = await approver.OperateAsync(
            new
            {
                kind = "run.answer",
                targets = new[] { target },
                parameters = new { answer },
            }
        );
        return response.StatusCode;
    }

    private Task<IReadOnlyList<string>> ReadAsync(string column, string view, Guid run, string condition) =>
        Host.Units.QueryAsync(
            new Statement(
                $"SELECT {column} FROM {Host.Units.Dialect.Table(view)} WHERE run_id = @run AND {condition}",
                ("run", run, ColumnKind.Uuid)
            ),
            row => row.GetString(0),
            Cancel
        );

    private static Task UntilAsync(
        Func<Task<bool>> condition,
        [System.Runtime.CompilerServices.CallerArgumentExpression(nameof(condition))] string what = ""
    ) => Eventually.Until(condition, MaxWait, what, Cancel);

    private sealed record Wish(
        string Text,
        bool Insists = false,
        bool TakesAnything = false,
        bool Reports = false,
        string? Assignee = null
    );

    private sealed class Asker : IAgent<Wish, Nothing>
    {
        public async Task<Nothing> ExecuteAsync(Wish wish, AgentContext context, CancellationToken cancellationToken)
        {
            await ReportAsync(33, "read");
            await ReportAsync(50, "drafted");
            if (wish.Assignee is not null)
                await context.AskPersonAsync<bool>(
                    Id,
                    new(wish.Text) { Subject = new { Payee = "<b>Zoë</b>" }, Assignee = wish.Assignee },
                    cancellationToken
                );
            else if (wish.TakesAnything)
                context.Ask<JsonElement>(Id, wish.Text);
            else if (!context.Ask<bool>(Id, wish.Text) && wish.Insists)
                throw new InputRequiredException(Id, wish.Text, AgentJson.SchemaOf<bool>(), openFor: null);
            await ReportAsync(100, "paid");
            return new Nothing();

            Task ReportAsync(int percent, string note) =>
                wish.Reports ? context.ReportProgressAsync(percent, note, cancellationToken) : Task.CompletedTask;
        }
    }

    /// <summary>One host for all tests of a class.</summary>
    public abstract class Installation(bool onServers) : IAsyncLifetime
    {
        internal MonitorHost Host { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            static void Set(HostSetting setting) => setting.Services = services => services.AddAgent<Asker>("asker");
            Host = await (onServers ? MonitorHost.OnServersAsync(Cancel, Set) : MonitorHost.EmbeddedAsync(Set));
            await UntilAsync(async () => (await Host.Runs.GetAgentTypesAsync(Cancel)).Count == 4);
        }

        public ValueTask DisposeAsync()
        {
            GC.SuppressFinalize(this);
            return Host.DisposeAsync();
        }
    }

    public sealed class Embedded() : Installation(onServers: false);

    public sealed class OnServers() : Installation(onServers: true);
}

public sealed class When_a_step_asks_a_person_embedded(When_a_step_asks_a_person.Embedded installation)
    : When_a_step_asks_a_person(installation),
        IClassFixture<When_a_step_asks_a_person.Embedded>;

[Trait("needs", "servers")]
public sealed class When_a_step_asks_a_person_on_servers(When_a_step_asks_a_person.OnServers installation)
    : When_a_step_asks_a_person(installation),
        IClassFixture<When_a_step_asks_a_person.OnServers>;
