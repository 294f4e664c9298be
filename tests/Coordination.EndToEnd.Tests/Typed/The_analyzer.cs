using Coordination.Analyzers;
using Coordination.Testing;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Coordination.EndToEnd.Tests.Typed;

public sealed class The_analyzer
{
    [Theory]
    [InlineData("""await context.Read("r", new { at = DateTime.UtcNow }, _ => Task.FromResult(1));""", "context.Now()")]
    [InlineData("""await context.Ask(model, [new(ChatRole.User, $"It is {DateTimeOffset.Now}.")]);""", "context.Now()")]
    [InlineData("""await context.Model(model).GetResponseAsync($"{TimeProvider.System.GetUtcNow()}");""", "context.Now()")]
    [InlineData("""await context.CallAsync("p", Agents.Payer, new("c", Random.Shared.Next()), ct);""", "context.NextRandom()")]
    [InlineData("""plan.AddStep("p", Agents.Payer, new("c", new Random().Next()));""", "context.NextRandom()")]
    [InlineData("""await runs.SubmitAsync(Agents.Payer, new($"{Guid.CreateVersion7()}", 1));""", "context.NewId()")]
    [InlineData("""await ballots.OpenAsync(new() { Policy = "p", Question = $"{Guid.NewGuid()}", Options = [] });""", "context.NewId()")]
    [InlineData(
        """var id = Guid.NewGuid(); var text = $"{id}?"; context.AskPerson<int>("a", text); context.AskPerson<int>("b", text);""",
        "context.NewId()"
    )]
    [InlineData(
        """System.Collections.Generic.List<ChatMessage> chat = []; chat.Add(new(ChatRole.User, $"{DateTime.UtcNow}")); await context.Ask(model, chat);""",
        "context.Now()"
    )]
    public Task Reports_an_unrecorded_value_in_a_journaled_call(string code, string remedy) => ShouldReportAsync(code, "COORD001", remedy);

    [Theory]
    [InlineData("""await model.GetResponseAsync("Hello");""", "context.Model(model).GetResponseAsync")]
    [InlineData("""await this.kept.GetResponseAsync<int>("Hello");""", "context.Model(this.kept)")]
    [InlineData("""var chat = model; chat.GetStreamingResponseAsync([]);""", "context.Model(chat).GetStreamingResponseAsync")]
    public Task Reports_a_call_of_an_injected_model(string code, string remedy) => ShouldReportAsync(code, "COORD002", remedy);

    [Theory]
    [InlineData("""await http.PostAsync("/mail", null);""", "context.Effect")]
    [InlineData("""await http.PutAsJsonAsync("/mail", input);""", "context.Effect")]
    [InlineData("""using var request = new HttpRequestMessage(HttpMethod.Delete, "/"); await http.SendAsync(request);""", "context.Effect")]
    [InlineData("""await db.SaveChangesAsync(ct);""", "context.Transaction")]
    [InlineData("""await bus.Publish(input, ct);""", "context.Emit")]
    public Task Reports_a_write_outside_an_effect(string code, string remedy) => ShouldReportAsync(code, "COORD003", remedy);

    [Theory]
    [InlineData("""try { await context.Read("r", null, _ => Task.FromResult(1)); } catch (EffectFailure) { context.Publish("none"); }""")]
    [InlineData("""try { await context.Effect("e", EffectClass.Keyed, input, (_, _) => Task.CompletedTask); } catch { }""")]
    public Task Reports_a_caught_failure_that_nothing_declares(string code) => ShouldReportAsync(code, "COORD005", "context.Missing");

    [Theory]
    [InlineData("""catch (EffectFailure failure) { context.Missing("r", failure); }""")]
    [InlineData("""catch (EffectFailure) { } context.Missing("r");""")]
    [InlineData("""catch (Exception) { throw new PermanentFailure("No."); }""")]
    [InlineData("""catch (EffectFailure) { await new Echo<int>().ExecuteAsync(1, context, ct); }""")]
    [InlineData("""catch (TimeoutException) { }""")]
    public Task Accepts_a_handler_that_declares_or_throws(string handler) =>
        Accepts("""try { await context.Read("r", null, _ => Task.FromResult(1)); } """ + handler);

    [Theory]
    [InlineData("""services.AddAgent<User>(Agents.Ledger);""", "does not implement IAgent<Booking, Booking>")]
    [InlineData("""services.AddAgent<Base>(Agents.Payer);""", "Register a concrete class")]
    [InlineData("""services.AddAgent<Both>(Agents.Payer);""", "one class for each contract")]
    [InlineData("""plan.AddStep("b", Agents.Ledger, new("c", 1, pay.Output.Id));""", "in the lambda of AddStep")]
    [InlineData("""Func<string> later = () => pay.Output.Id;""", "run.Output(step)")]
    [InlineData("""plan.AddStep("b", Agents.Ledger, () => new("c", pay.Output.Cents * 100, "r"));""", "in an agent")]
    [InlineData("""plan.AddStep("b", Agents.Ledger, () => new("c", 1, $"{pay.Output.Id}"));""", "in an agent")]
    [InlineData("""plan.AddStep("b", Agents.Ledger, () => new("c", 1, pay.Output.Id.Trim()));""", "in an agent")]
    [InlineData("""plan.AddStep("b", Agents.Ledger, () => new("c", 1, "r") { Lines = new[] { pay.Output.Id } });""", "in an agent")]
    [InlineData("""plan.AddStep("b", Agents.Ledger, () => new("c", 1, new Payout(pay.Output.Id, 1, 1).Claim));""", "in an agent")]
    public Task Refuses_a_use_of_a_contract_that_always_throws(string code, string remedy) => ShouldReportAsync(code, "COORD004", remedy);

    [Theory]
    [InlineData(
        """await context.Read("r", new { at = context.Now(), name = nameof(DateTime.Now) }, _ => Task.FromResult(DateTime.Now));"""
    )]
    [InlineData("""context.Publish($"{DateTime.UtcNow}"); context.AskPerson<int>("a", $"{new Random(1).Next()}");""")]
    [InlineData("""var id = Guid.NewGuid(); (id, _) = (context.NewId(), 0); context.AskPerson<int>("a", $"{id}");""")]
    [InlineData(
        """var id = context.Kept("id", Guid.NewGuid()); await context.KeepAsync("id", id); context.AskPerson<int>("a", $"{id}");"""
    )]
    [InlineData(
        """var chat = context.Model(model); await chat.GetResponseAsync("a"); await context.ToolLoop(kept).GetResponseAsync("b");"""
    )]
    [InlineData("""using (context.Unrecorded()) await http.PostAsync("/ping", null);""")]
    [InlineData("""using var harmless = context.Unrecorded(); await http.PostAsync("/ping", null);""")]
    [InlineData("""model = context.Model(model); await model.GetResponseAsync("Hello");""")]
    [InlineData("""await context.Effect("e", EffectClass.Keyed, input, (_, token) => http.PostAsync("/mail", null, token));""")]
    [InlineData(
        """await context.Effect("e", EffectClass.Keyed, input, Save); Task Save(string key, CancellationToken t) => bus.Publish(input);"""
    )]
    [InlineData("""await http.GetAsync("/"); await http.SendAsync(new(HttpMethod.Get, "/"));""")]
    [InlineData("""services.AddAgent<User>(Agents.Payer).AddAgent<object>("name").AddAgent<User>((AgentContract)unknown);""")]
    [InlineData("""services.AddAgent<Echo<(int A, object? B)>>(new AgentContract<(int X, dynamic Y), (int, object)>("echo"));""")]
    [InlineData(
        """void Add<T>() where T : class => services.AddAgent<T>(Agents.Payer).AddAgent<User>(new AgentContract<T, Receipt>("a"));"""
    )]
    [InlineData(
        """plan.AddStep("b", Agents.Ledger, () => new("c" + 1, pay.Output.Cents, pay.Output.Lines[0]) { Lines = pay.Output.Lines });"""
    )]
    [InlineData(
        """var book = plan.AddStep("b", Agents.Ledger, new("c", 1, nameof(pay.Output))); plan.AddStep("c", Agents.Ledger, () => book.Output);"""
    )]
    [InlineData("""plan.AddStep("b", Agents.Ledger, () => new Booking("c", +pay.Output.Cents, true ? pay.Output.Id : ""));""")]
    [InlineData("""System.Linq.Expressions.Expression<Func<int>> tree = () => pay.Output.Cents * 2;""")]
    [InlineData(
        """System.Collections.Generic.List<ChatMessage> chat = []; await context.Ask(model, chat); chat.Add(new(ChatRole.User, $"{DateTime.UtcNow}"));"""
    )]
    public async Task Accepts(string code) => (await DiagnosticsOfAsync(code)).ShouldBeEmpty();

    [Theory]
    [InlineData("class A : Base { public override Task<Receipt> ExecuteAsync(Payout p, AgentContext c, CancellationToken t)", 1)]
    [InlineData("class A : IVoter { Task<VoteAnswer> IVoter.VoteAsync(VoteQuestion q, AgentContext c, CancellationToken t)", 1)]
    [InlineData(
        "class A : Echo<int>, ICompensatingAgent<int, int> { public Task CompensateAsync(int i, int o, AgentContext c, CancellationToken t)",
        1
    )]
    [InlineData(
        "class A : Echo<int>, ICleanUpAgent<int> { public Task CleanUpAsync(int i, PerformedEffects e, AgentContext c, CancellationToken t)",
        1
    )]
    [InlineData("class A : Echo<int> { Task HelpAsync(AgentContext c)", 0)]
    public async Task Examines_only_the_methods_that_a_worker_calls(string method, int reports) =>
        (await DiagnosticsOfAsync("", method + """{ new HttpClient().DeleteAsync("/"); return null!; } }""")).Count.ShouldBe(reports);

    [Theory]
    [InlineData("""await Task.WhenAll(new[] { "a" }.Select(text => model.GetResponseAsync(text)));""", "", "context.Model(model)")]
    [InlineData("""await context.WithTimeoutAsync("t", TimeSpan.Zero, t => http.DeleteAsync("/", t));""", "", "context.Effect")]
    [InlineData("""await Save(); await Save(); Task Save() => db.SaveChangesAsync();""", "", "context.Transaction")]
    [InlineData(
        """Func<Task> send = () => bus.Publish(input); await Twice(send);""",
        "async Task Twice(Func<Task> f) { await f(); await f(); }",
        "context.Emit"
    )]
    [InlineData(
        """context.AskPerson<int>("a", Stamp("x"));""",
        """string Stamp<T>(T text) => $"{text} {Today}"; DateTime Today => DateTime.Today;""",
        "context.Now()"
    )]
    [InlineData(
        """Ask(context, Guid.NewGuid());""",
        """static void Ask(AgentContext c, Guid id) { c.AskPerson<int>("a", $"{id}"); Ask(c, id); }""",
        "context.NewId()"
    )]
    [InlineData("""await context.Read("r", new[] { 1 }.Select(_ => Guid.NewGuid()), _ => Task.FromResult(1));""", "", "context.NewId()")]
    [InlineData("""await Ask(kept);""", """static Task Ask(IChatClient chat) => chat.GetResponseAsync("a");""", "context.Model(chat)")]
    [InlineData(
        """var chat = model.AsBuilder().UseFunctionInvocation().Build(); await chat.GetResponseAsync("a");""",
        "",
        "context.Model(model).AsBuilder()"
    )]
    [InlineData("""await new ChatClientBuilder(kept).Build().GetResponseAsync("a");""", "", "context.Model(kept).AsBuilder()")]
    public Task Follows_lambdas_helpers_and_builders_under_a_rule_of_their_own(string code, string members, string remedy) =>
        ShouldReportAsync(code, "COORD006", remedy, members);

    [Theory]
    [InlineData("""await context.Effect("e", EffectClass.Keyed, input, (_, _) => Send());""", """Task Send() => http.DeleteAsync("/");""")]
    [InlineData(
        """await Act(context, () => http.DeleteAsync("/"));""",
        """Task Act(AgentContext c, Func<Task> f) => c.Effect("e", EffectClass.Keyed, null, (_, _) => f());"""
    )]
    [InlineData("""Func<CancellationToken, Task<int>> save = t => db.SaveChangesAsync(t); await context.Read("r", null, save);""", "")]
    [InlineData(
        """context.ReadTool(() => http.DeleteAsync("/")); AIFunctionFactory.Create(Send);""",
        """Task Send() => http.DeleteAsync("/");"""
    )]
    [InlineData(
        """context.Publish(Text(DateTime.Now)); context.AskPerson<int>("a", Text(context.Now()));""",
        """string Text(DateTimeOffset at) => $"{at}";"""
    )]
    [InlineData("""await Ask(context.Model(model));""", """static Task Ask(IChatClient chat) => chat.GetResponseAsync("a");""")]
    [InlineData("""await context.Model(model).AsBuilder().UseFunctionInvocation().Build().GetResponseAsync("a");""", "")]
    [InlineData("""await model.AsBuilder().Use(inner => context.Model(inner)).Build().GetResponseAsync("a");""", "")]
    [InlineData("""await context.Model(model.AsBuilder().Build()).GetResponseAsync("a");""", "")]
    [InlineData(
        """try { await context.SleepAsync(default); } finally { gate.Release(); db.Dispose(); }""",
        "readonly SemaphoreSlim gate = new(1);"
    )]
    [InlineData(
        """await context.Effect("e", EffectClass.Keyed, null, async (_, _) => { try { } finally { await bus.Publish(input); } });""",
        ""
    )]
    [InlineData(
        """await Parallel.ForAsync(0, 2, async (i, _) => { using var b = context.Branch($"{i}"); await context.SleepAsync(default); });""",
        ""
    )]
    [InlineData(
        """await Parallel.ForAsync(0, 2, async (i, _) => { await context.Read("r", i, _ => Task.FromResult(1)); context.NewId(); });""",
        ""
    )]
    [InlineData("""await Task.WhenAll(new[] { 1 }.Select(_ => context.SleepAsync(default))); await Task.Run(() => context.Now());""", "")]
    public async Task Accepts_correct_lambdas_helpers_and_builders(string code, string members) =>
        (await DiagnosticsOfAsync(code, members: members)).ShouldBeEmpty();

    [Theory]
    [InlineData(
        """await context.Effect("e", EffectClass.Keyed, input, (_, _) => bus.Publish(input));""",
        "skipped when a waiting step is cancelled"
    )]
    [InlineData("""await Release(); Task Release() => context.CallAsync("p", Agents.Payer, input);""", "ICleanUpAgent.CleanUpAsync")]
    [InlineData("""var run = await runs.SubmitInTransactionAsync(db, plan);""", "ICleanUpAgent.CleanUpAsync")]
    [InlineData("""await db.AddAsync(input).ConfigureAwait(false);""", "runs at every suspension")]
    public Task Reports_a_side_effect_in_finally(string code, string text) =>
        ShouldReportAsync($$"""try { await context.SleepAsync(default); } finally { {{code}} }""", "COORD007", text);

    [Theory]
    [InlineData("""await Parallel.ForAsync(0, 2, async (i, _) => await context.Read("r", context.Now(), _ => Task.FromResult(i)));""")]
    [InlineData("""await Task.WhenAll(new[] { 1 }.Select(_ => Task.Run(() => Label()))); Guid Label() => context.NewId();""")]
    public Task Reports_a_value_at_the_start_of_an_unnamed_branch(string code) => ShouldReportAsync(code, "COORD008", "context.Branch");

    [Fact]
    public Task Suggests_the_contract_of_an_agent_that_is_registered_by_a_string() =>
        ShouldReportAsync("""services.AddAgent<User>("payer");""", "COORD009", """new AgentContract<Payout, Receipt>("payer")""");

    [Theory]
    [InlineData("""await runs.SubmitInTransactionAsync(db, plan, new() { RunId = Guid.NewGuid() });""")]
    [InlineData("""await runs.Conversation(Agents.Payer, "k").SendAsync(input, $"{Guid.NewGuid()}");""")]
    [InlineData("""await runs.Conversation(Agents.Payer, "k").SendInTransactionAsync(db, input, $"{Guid.NewGuid()}");""")]
    public Task Reports_an_unrecorded_value_in_a_transaction_or_a_turn_under_a_later_rule(string code) =>
        ShouldReportAsync(code, "COORD006", "context.NewId()");

    [Theory]
    [InlineData("default", "")]
    [InlineData("strict", "COORD001 COORD002 COORD003")]
    [InlineData("all", "COORD001 COORD002 COORD003 COORD005 COORD006 COORD007 COORD008 COORD009")]
    [InlineData(
        "0.7",
        "COORD001 COORD002 COORD003 COORD005 COORD006 COORD007 COORD008 COORD009 COORD010 COORD011 COORD012 COORD013 COORD014 COORD015 COORD016 COORD017 COORD018 COORD019"
    )]
    public void Names_every_suggestion_at_each_level_and_adds_no_warning_to_a_released_level(string level, string warnings)
    {
        var lines = File.ReadAllLines(Path.Combine(ManualBlock.Root, $"src/Coordination.Workers/buildTransitive/{level}.globalconfig"));

        foreach (var rule in new AgentAnalyzer().SupportedDiagnostics.Where(one => one.DefaultSeverity != DiagnosticSeverity.Error))
            lines.ShouldContain($"dotnet_diagnostic.{rule.Id}.severity = {(warnings.Contains(rule.Id) ? "warning" : "suggestion")}");
    }

    private static async Task ShouldReportAsync(string code, string rule, string remedy, string members = "")
    {
        var reported = (await DiagnosticsOfAsync(code, members: members)).ShouldHaveSingleItem();

        reported.Id.ShouldBe(rule);
        reported.Severity.ShouldBe(rule == "COORD004" ? DiagnosticSeverity.Error : DiagnosticSeverity.Info);
        reported.GetMessage().ShouldContain(remedy);
    }

    /// <summary>The analyzer's diagnostics, and the compiler's errors.</summary>
    private static async Task<List<Diagnostic>> DiagnosticsOfAsync(string statements, string types = "", string members = "")
    {
        var program = CSharpSyntaxTree.ParseText(
            $$"""
            #nullable enable
            using System;
            using System.Linq;
            using System.Net.Http;
            using System.Net.Http.Json;
            using System.Threading;
            using System.Threading.Tasks;
            using Coordination.Contracts;
            using Coordination.EndToEnd.Tests.Typed;
            using Coordination.Workers;
            using Microsoft.Extensions.AI;
            using Microsoft.Extensions.DependencyInjection;

            class User(
                IChatClient model, HttpClient http, Microsoft.EntityFrameworkCore.DbContext db, MassTransit.IBus bus, RunClient runs,
                BallotClient ballots, IServiceCollection services, PlanBuilder plan, StepHandle<Receipt> pay, object unknown
            ) : IAgent<Payout, Receipt>
            {
                private readonly IChatClient kept = model;
                {{members}}

                public async Task<Receipt> ExecuteAsync(Payout input, AgentContext context, CancellationToken ct) { {{statements}} return null!; }
            }

            abstract class Base : IAgent<Payout, Receipt> { public abstract Task<Receipt> ExecuteAsync(Payout p, AgentContext c, CancellationToken t); }
            class Echo<T> : IAgent<T, T> { public Task<T> ExecuteAsync(T input, AgentContext c, CancellationToken t) => null!; }
            class Both : Echo<int>, IAgent<Payout, Receipt> { public Task<Receipt> ExecuteAsync(Payout p, AgentContext c, CancellationToken t) => null!; }
            {{types}}
            """
        );
        var all = await The_compiler.Empty.AddSyntaxTrees(program).WithAnalyzers([new AgentAnalyzer()]).GetAllDiagnosticsAsync();
        return [.. all.Where(one => one.Severity == DiagnosticSeverity.Error || !one.Id.StartsWith("CS", StringComparison.Ordinal))];
    }
}
