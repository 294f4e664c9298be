using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Typed;

public sealed class When_a_caller_has_other_defaults
{
    private static readonly AgentContract<Asked, string> Payment = new("payer");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_agent_gets_the_callers_values_at_every_depth(bool asChildRun)
    {
        await using var test = await StartAsync(TestDefaults.Newest);
        var asked = new Asked([new(1), new(2, "GBP")], Fee: 1);

        var run = await test.Runs.SubmitAsync(asChildRun ? new AgentContract<Asked, string>("caller") : Payment, asked);

        (await test.RunToEndAsync(run)).Value.ShouldBe("1 EUR, 2 GBP, False, caller");
    }

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task A_null_that_the_agent_cannot_hold_fails_the_step_under_the_new_defaults(string defaults)
    {
        await using var test = await StartAsync(defaults);

        var run = await test.RunToEndAsync((await test.Runs.SubmitAsync(Payment, new([]))).RunId);

        run.Status.ShouldBe(defaults == "0.5" ? RunInfo.Completed : RunInfo.Failed);
        (run.Detail ?? "fee").ShouldContain("fee");
    }

    [Fact]
    public async Task A_wired_step_gets_the_callers_initializers_unless_they_compute_with_a_wired_value()
    {
        await using var test = await StartAsync(TestDefaults.Newest);
        var plan = Plan.Named("wired");
        var first = plan.AddStep("first", Payment, new Asked([], Fee: 1));
        plan.AddStep("plain", new AgentContract<Initialized, string>("payer"), () => new(Array.Empty<AskedLine>(), first.Output));
        plan.AddStep("computed", new AgentContract<Computed, string>("payer"), () => new(Array.Empty<AskedLine>(), first.Output));

        var run = await test.RunToEndAsync(await test.Runs.SubmitAsync(plan));

        (run.Outputs["plain"].GetString()![..7], run.Outputs["computed"].GetString()![..6]).ShouldBe((", False", ", True"));
    }

    private static Task<CoordinationTestHost> StartAsync(string defaults) =>
        CoordinationTestHost.StartAsync(
            c => c.Services.AddAgent<Payer>("payer").AddAgent<Caller>("caller"),
            new() { Defaults = defaults },
            Token
        );

    private sealed record AskedLine(int Amount, string Currency = "EUR");

    private sealed record Asked(AskedLine[] Lines, bool IsUrgent = false, string? Note = "caller", string Unknown = "new", int? Fee = null);

    private sealed record Initialized(AskedLine[] Lines, string Note)
    {
        public bool IsUrgent { get; init; } = Lines.Length > 0;
    }

    private sealed record Computed(AskedLine[] Lines, string Note)
    {
        public bool IsUrgent { get; init; } = Note is not null;
    }

    private sealed record Line(int Amount, string Currency = "USD");

    private sealed record Order(Line[] Lines, bool IsUrgent = true, string? Note = "worker", int Fee = 5);

    private sealed class Payer : IAgent<Order, string>
    {
        public Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(
                $"{string.Join(", ", input.Lines.Select(line => $"{line.Amount} {line.Currency}"))}, {input.IsUrgent}, {input.Note}"
            );
    }

    private sealed class Caller : IAgent<Asked, string>
    {
        public Task<string> ExecuteAsync(Asked input, AgentContext context, CancellationToken cancellationToken) =>
            context.CallAsync("pay", Payment, input, cancellationToken);
    }
}
