using System.Text.Json;
using Coordination.Contracts;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Parity;

// An agent's type converts its input, after the host has built the locks and the ballot from the caller's JSON.
public abstract partial class An_agent
{
    private const string AccountId = "0a1b2c3d-0000-4000-8000-00000000abcd";

    [Fact]
    public async Task Pays_its_approved_input_although_its_type_has_respelled_and_completed_it()
    {
        var run = await WireAsync(AccountId.ToUpperInvariant(), _ => { });

        run.Status.ShouldBe(RunInfo.Completed, run.Detail);
        target.Acts.ShouldBe([$"pay {AccountId}"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refuses_a_spelling_that_would_give_one_account_a_second_lock(bool isRecord)
    {
        Action<PlanBuilder> locked = plan => _ = isRecord ? plan.Records("account/{/account}") : plan.Locks("account/{/account}");

        var refused = await WireAsync(AccountId.ToUpperInvariant(), locked);

        (refused.Status, refused.Reason).ShouldBe((RunInfo.Failed, ReasonCode.ContractInvalid));
        refused.Detail!.ShouldContain($"'account/{AccountId}'", Case.Sensitive);
        target.Acts.ShouldBeEmpty();
        (await WireAsync(AccountId, locked)).Status.ShouldBe(RunInfo.Completed);
    }

    [Fact]
    public async Task Accepts_a_conversion_that_leaves_its_locks_as_they_are() =>
        (await WireAsync(AccountId.ToUpperInvariant(), plan => plan.Locks("amount/{/amount}"))).Status.ShouldBe(RunInfo.Completed);

    [Fact]
    public async Task Refuses_a_decimal_with_a_trailing_zero_in_a_lock() =>
        (await WireAsync(AccountId, plan => plan.Locks("amount/{/amount}"), "\"12.50\"")).Reason.ShouldBe(ReasonCode.ContractInvalid);

    private async Task<RunInfo> WireAsync(string account, Action<PlanBuilder> settings, string amount = "12.5")
    {
        var input = JsonElement.Parse($$"""{"port":{{target.Port}},"name":"honest","account":"{{account}}","amount":{{amount}} }""");
        var plan = Plan.Named("wire");
        plan.AddStep("wire", new AgentContract<JsonElement, string>("wire"), input);
        settings(plan.Decision("trio", "Pay?", Verdict.Pay));
        return await Host.RunToEndAsync(await Host.Runs.SubmitAsync(plan, cancellationToken: Token), Token);
    }
}
