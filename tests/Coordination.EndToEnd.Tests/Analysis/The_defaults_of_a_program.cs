namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>The rules that depend on them: COORD005, COORD017 and COORD018.</summary>
[Trait("tier", "ci")]
public sealed class The_defaults_of_a_program
{
    private const string Older = """builder.AddCoordination(defaults: "0.6");""";
    private const string Poll = """while (await context.Read("r", order.Id, _ => bank.Get()) > 0) await context.SleepAsync(default);""";
    private const string Swallow =
        """try { await context.Read("r", null, _ => bank.Get()); } catch (EffectFailure f) when (!f.Retryable) { }""";

    [Theory]
    [InlineData(Older, null, true)]
    [InlineData("""builder.Services.AddCoordinationDefaults("0.6");""", null, true)]
    [InlineData("""const string Release = "0.7"; builder.AddCoordination(Release);""", null, false)]
    [InlineData("builder.AddCoordination();", null, true)]
    [InlineData("builder.AddCoordination();", "0.7", false)]
    [InlineData("""builder.AddCoordination(defaults: builder.Configuration["Release"]);""", null, false)]
    [InlineData("", null, false)]
    [InlineData("", "0.6", true)]
    public async Task Come_from_the_project_or_the_registration(string registration, string? property, bool areOlder) =>
        (await new AnalyzedAgent(Poll) { Registration = registration, Property = property }.DiagnosticsAsync())
            .Select(one => one.Id)
            .ShouldBe(areOlder ? ["COORD017"] : []);

    [Theory]
    [InlineData(Poll, "COORD017")]
    [InlineData(Swallow, "COORD005")]
    public Task Are_asked_for_if_a_setting_may_name_them(string code, string rule) =>
        new AnalyzedAgent(code) { Registration = "builder.AddCoordination();" }.ShouldReportAsync(rule, "<CoordinationDefaults>");

    [Fact]
    public Task Let_an_agent_handle_a_failure_by_catching_it_since_the_sixth_release() =>
        new AnalyzedAgent(Swallow) { Registration = Older }.ShouldPassAsync();

    [Fact]
    public Task Need_not_be_known_for_a_fallback_in_a_library() =>
        new AnalyzedAgent(
            """try { await context.Read("a", null, _ => bank.Get()); } catch (EffectFailure) { await context.Read("b", null, _ => bank.Get()); }"""
        )
        {
            Registration = "",
        }.ShouldPassAsync();

    [Fact]
    public Task Never_let_a_compensation_swallow_a_failure() =>
        new AnalyzedAgent(
            "",
            $$"""class Undo(IBank bank) : ICleanUpAgent<int> { public async Task CleanUpAsync(int i, PerformedEffects e, AgentContext context, CancellationToken t) { {{Swallow}} } }"""
        ).ShouldReportAsync("COORD005", "A compensation or a clean-up");

    [Theory]
    [InlineData(
        """await context.Read("r", new { order.Id }, _ => bank.Get()); await context.Read("r", new { order.Id }, _ => bank.Get());"""
    )]
    [InlineData(
        """foreach (var line in order.Lines) if (await context.Read("r", new { order.Id }, _ => bank.Get()) > line.Cents) await context.SleepAsync(default);"""
    )]
    [InlineData(
        "await Balance(context, order.Id); await Balance(context, order.Id);",
        """Task<int> Balance(AgentContext c, string id) => c.Read("r", new { id }, _ => bank.Get(id));"""
    )]
    [InlineData(
        """var id = order.Id.Trim(); for (var i = 0; i < 3; i++) await context.Read(Tool, $"a/{id}", _ => bank.Get());""",
        """static readonly EffectTool Tool = new("r");"""
    )]
    [InlineData("""while (true) { if (await context.Read("r", null, _ => bank.Get()) > 0) break; await context.SleepAsync(default); }""")]
    public Task Before_the_seventh_release_forbid_an_equal_read(string code, string members = "") =>
        new AnalyzedAgent(code, members) { Registration = Older }.ShouldReportAsync("COORD017", "Add a counter");

    [Theory]
    [InlineData(
        """for (var poll = 0; await context.Read("r", new { order.Id, poll }, _ => bank.Get()) > 0; poll++) await context.SleepAsync(default);"""
    )]
    [InlineData("""foreach (var line in order.Lines) await context.Read("r", new { line.Cents }, _ => bank.Get());""")]
    [InlineData("""for (var i = 0; i < 2; i++) { var line = order.Lines[i]; await context.Read("r", line, _ => bank.Get()); }""")]
    [InlineData("""while (await context.Read("r", new { at = context.Now() }, _ => bank.Get()) > 0) { }""")]
    [InlineData(
        """await Balance(context, "a"); await Balance(context, "b");""",
        """Task<int> Balance(AgentContext c, string id) => c.Read("r", new { id }, _ => bank.Get(id));"""
    )]
    [InlineData(
        """var once = new EffectTool("r") { Once = true }; await context.Read(once, null, _ => bank.Get()); await context.Read(once, null, _ => bank.Get());"""
    )]
    [InlineData(
        """var page = 1; await context.Read("r", page, _ => bank.Get()); page++; await context.Read("r", page, _ => bank.Get());"""
    )]
    [InlineData("""await context.Read("r", order, _ => bank.Get()); order.Paid = true; await context.Read("r", order, _ => bank.Get());""")]
    [InlineData("""if (order.Paid) await context.Read("r", null, _ => bank.Get()); else await context.Read("r", null, _ => bank.Get());""")]
    [InlineData(
        """if (order.Paid) return await context.Read("r", null, _ => bank.Get()); await context.Read("r", null, _ => bank.Get());"""
    )]
    [InlineData("""for (var i = 0; i < 3; i++) try { return await context.Read("r", null, _ => bank.Get()); } catch (EffectFailure) { }""")]
    public Task Before_the_seventh_release_allow_reads_that_differ(string code, string members = "") =>
        new AnalyzedAgent(code, members) { Registration = Older }.ShouldPassAsync();

    [Theory]
    [InlineData(
        """try { await context.Effect("deposit", Keyed, null, (_, _) => bank.Pay()); } catch { await context.Effect("refund", Keyed, null, (_, _) => bank.Pay()); throw; }"""
    )]
    [InlineData(
        """try { await Act(context, "deposit"); } catch (Exception e) when (e is not OperationCanceledException) { await Act(context, "refund"); throw; }""",
        "Task Act(AgentContext c, string name) => c.Effect(name, Keyed, null, (_, _) => bank.Pay());"
    )]
    [InlineData(
        """var undo = new Stack<Func<Task>>(); try { undo.Push(() => context.Effect("refund", Keyed, null, (_, _) => bank.Pay())); await context.Read("r", null, _ => bank.Get()); } catch (EffectFailure) { foreach (var one in undo) await one(); throw; }"""
    )]
    [InlineData(
        """var undo = new Stack<Func<Task>>(); try { undo.Push(() => context.Effect("refund", Keyed, null, (_, _) => bank.Pay())); await context.Read("r", null, _ => bank.Get()); } catch (EffectFailure) { while (undo.TryPop(out var one)) await one(); throw; }"""
    )]
    public Task Before_the_seventh_release_forbid_an_act_on_a_backoff(string code, string members = "") =>
        new AnalyzedAgent(code, members) { Registration = Older }.ShouldReportAsync("COORD018", "when (!failure.Retryable)");

    [Theory]
    [InlineData(
        """try { await context.Read("r", null, _ => bank.Get()); } catch (EffectFailure f) when (!f.Retryable) { await context.Effect("e", Keyed, null, (_, _) => bank.Pay()); }"""
    )]
    [InlineData(
        """try { await context.Read("r", null, _ => bank.Get()); } catch (EffectFailure f) when (f.Retryable) { throw; } catch { await context.Effect("e", Keyed, null, (_, _) => bank.Pay()); }"""
    )]
    [InlineData("""try { await context.Read("r", null, _ => bank.Get()); } catch (Exception e) { log.LogError(e, "Failed."); throw; }""")]
    public Task Before_the_seventh_release_allow_a_handler_that_a_backoff_passes(string code) =>
        new AnalyzedAgent(code) { Registration = Older }.ShouldPassAsync();

    [Theory]
    [InlineData(
        """try { await context.Read("r", null, _ => bank.Get()); await context.Read("r", null, _ => bank.Get()); } catch { await context.Effect("refund", Keyed, null, (_, _) => bank.Pay()); throw; }"""
    )]
    public Task Since_the_seventh_release_allow_both(string code) => new AnalyzedAgent(code).ShouldPassAsync();
}
